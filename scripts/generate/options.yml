# SPDX-License-Identifier: GPL-3.0-or-later
---
# The options of database nodes, by the groups of the server's own list and in its order (26.1).
#   default       the one of the first version that has the option, on Linux; later: version -> the default from it on
#   since         the version that brought the option; earlier: patches with which older series got it too
#   also          single releases that had it before that
#   after         the last version known to be without it, where ``since`` is only the first one seen with it
#   until         the last series that has it; later ones refuse to start with it. No until: the newest has it
#   more          version -> what is allowed, too, from it on
#   renamed       the name to write from the version ``deprecated`` on. Up to ``until`` the old name counts while the new
#                 one has its default; a deprecated option without a new name has no effect, or is going to have none
#   change        what a changed value takes: nothing, a reload, a restart (not said here), or the whole cluster
# Sections: the sections of the file that the server or its plugins read, by the version that brought them; of a wrong one
# the server says nothing.
# Sources: ClusterNodeOptions.cs and Opts.cs in the tags oss-v3.4.0, oss-v4.0.3, oss-v4.1.4 and oss-v5.0.11; the release
# notes of 3.5.0, 4.1.1, 5.0.0 and 5.0.10 for the options that have no ``after``.
# ClusterNodeOptions.cs and ClusterVNodeOptions.cs in the tag of every release from 20.6.0 to 26.1.0, and in that
# of 26.1.1-rc.1; for 26.2, the main branch two months before its release, and the page on the Kontrol Plane in its documents.
# 23.10.6, 24.10.4 and 26.1.0 were measured. Run scripts/generate/options.py after a change.
Sections:
  24.6.0: [Authorization, AutoScavenge, Connectors, EncryptionAtRest, Kestrel, LdapsAuth, Licensing, Metrics, OAuth, OpenTelemetry, TcpPlugin, UserCertificates]
  24.10.0: [Telemetry]
  25.0.0: [Archive]
  25.1.0: [SchemaRegistry, SecondaryIndexing]
  26.2.0: [Kontext]
Default User Options:
  DefaultAdminPassword: {type: string, default: changeit, since: 23.6.0, environment_only: true, secret: true}
  DefaultOpsPassword: {type: string, default: changeit, since: 23.6.0, environment_only: true, secret: true}
Dev Mode Options:
  Dev: {type: bool, default: false, since: 22.10.0, also: [20.6.0], earlier: [21.10.9]}
  RemoveDevCerts: {type: bool, default: false, since: 22.10.0, earlier: [21.10.9]}
  DevCertPath: {type: string, default: null, since: 26.2.0, path: true}
Application Options:
  Help: {type: bool, default: false, since: 3.4.0, change: "none"}
  Version: {type: bool, default: false, since: 3.4.0, change: "none"}
  Config: {type: string, default: "", later: {21.10.0: /etc/eventstore/eventstore.conf, 25.0.0: /etc/kurrentdb/kurrentdb.conf}, since: 3.4.0, path: true}
  WhatIf: {type: bool, default: false, since: 3.4.0, change: "none"}
  AllowUnknownOptions: {type: bool, default: false, since: 22.10.0, earlier: [21.10.9]}
  DisableHttpCaching: {type: bool, default: false, since: 20.6.0}
  StatsPeriodSec: {type: int, default: 30, since: 3.4.0}
  WorkerThreads: {type: int, default: 5, later: {20.6.0: 0}, since: 3.4.0, deprecated: 26.0.0}
  EnableHistograms: {type: bool, default: false, since: 3.4.0, deprecated: 24.10.0}
  LogHttpRequests: {type: bool, default: false, since: 3.5.0}
  LogFailedAuthenticationAttempts: {type: bool, default: false, since: 5.0.11, after: 4.1.4}
  SkipIndexScanOnReads: {type: bool, default: false, since: 4.0.3, after: 3.4.0}
  MaxAppendSize: {type: int, default: 1048576, later: {25.1.0: 268435456}, since: 20.6.0}
  MaxAppendEventSize: {type: int, default: 2147483647, later: {25.1.0: 16777216}, since: 24.10.4}
  Insecure: {type: bool, default: false, since: 20.6.1, change: cluster}
  DisableTls: {type: bool, default: false, since: 26.2.0, change: cluster}
  AllowAnonymousEndpointAccess: {type: bool, default: false, since: 23.6.0}
  AllowAnonymousStreamAccess: {type: bool, default: false, since: 23.6.0}
  OverrideAnonymousEndpointAccessForGossip: {type: bool, default: true, since: 23.6.0}
  TelemetryOptout: {type: bool, default: false, since: 23.10.0, environment_only: true}
Authentication/Authorization Options:
  AuthorizationType: {type: string, default: internal, since: 20.6.0}
  AuthorizationConfig: {type: string, default: "", since: 20.6.0, path: true}
  AuthenticationType: {type: string, default: internal, since: 3.4.0}
  AuthenticationConfig: {type: string, default: "", since: 3.4.0, path: true}
  DisableFirstLevelHttpAuthorization: {type: bool, default: false, since: 5.0.11, after: 4.1.4, until: "25.0"}
Certificate Options (from file):
  CertificateFile: {type: string, default: "", since: 3.4.0, path: true, change: reload}
  CertificatePrivateKeyFile: {type: string, default: "", since: 20.6.0, path: true, change: reload}
  CertificatePassword: {type: string, default: "", since: 3.4.0, secret: true, change: reload}
  CertificatePrivateKeyPassword: {type: string, default: null, since: 23.6.0, secret: true, change: reload}
Certificate Options:
  TrustedRootCertificatesPath: {type: string, default: "", later: {23.10.0: /etc/ssl/certs}, since: 20.6.0, path: true, change: reload}
  CertificateReservedNodeCommonName: {type: string, default: eventstoredb-node, later: {23.10.0: ""}, since: 20.6.1, change: cluster}
  DisableClientAuthEkuValidation: {type: bool, default: false, since: 26.0.2, earlier: [24.10.12]}
Certificate Options (from store):
  CertificateStoreLocation: {type: string, default: "", since: 3.4.0, change: reload}
  CertificateStoreName: {type: string, default: "", since: 3.4.0, change: reload}
  CertificateSubjectName: {type: string, default: "", since: 3.4.0, change: reload}
  CertificateThumbprint: {type: string, default: "", since: 3.4.0, change: reload}
  TrustedRootCertificateStoreName: {type: string, default: "", since: 22.6.0, change: reload}
  TrustedRootCertificateStoreLocation: {type: string, default: "", since: 22.6.0, change: reload}
  TrustedRootCertificateSubjectName: {type: string, default: "", since: 22.6.0, change: reload}
  TrustedRootCertificateThumbprint: {type: string, default: "", since: 22.6.0, change: reload}
Cluster Options:
  StreamInfoCacheCapacity: {type: int, default: 0, later: {25.1.0: 100000}, since: 20.10.3}
  ClusterSize: {type: int, default: 1, since: 3.4.0, change: cluster}
  ClusterSecret: {type: string, default: "", since: 26.2.0, secret: true}
  NodePriority: {type: int, default: 0, since: 3.4.0}
  CommitCount: {type: int, default: -1, since: 3.4.0, until: "22.10", change: cluster}
  PrepareCount: {type: int, default: -1, since: 3.4.0, until: "22.10", change: cluster}
  DiscoverViaDns: {type: bool, default: true, since: 3.4.0}
  ClusterDns: {type: string, default: fake.dns, since: 3.4.0}
  ClusterGossipPort: {type: int, default: 30777, later: {20.6.0: 2113}, since: 3.4.0}
  GossipSeed: {type: "endpoint[]", default: [], since: 3.4.0}
  GossipIntervalMs: {type: int, default: 1000, later: {20.6.0: 2000}, since: 3.4.0}
  GossipAllowedDifferenceMs: {type: int, default: 60000, since: 3.4.0}
  GossipTimeoutMs: {type: int, default: 500, later: {20.6.0: 2500}, since: 3.4.0}
  ReadOnlyReplica: {type: bool, default: false, since: 20.6.0, change: cluster}
  Archiver: {type: bool, default: false, since: 24.10.0, change: cluster}
  UnsafeAllowSurplusNodes: {type: bool, default: false, since: 20.6.0, change: cluster}
  DeadMemberRemovalPeriodSec: {type: int, default: 1800, since: 20.6.0}
  LeaderElectionTimeoutMs: {type: int, default: 1000, since: 21.10.0, earlier: [20.10.5]}
  QuorumSize: {type: int, default: 1, since: 21.6.0, change: cluster}
  PrepareAckCount: {type: int, default: null, since: 21.6.0, until: "22.10", change: cluster}
  CommitAckCount: {type: int, default: null, since: 21.6.0, until: "22.10", change: cluster}
Kontrol Plane Options:
  IsKontrolPlaneNode: {type: bool, default: false, since: 26.2.0, change: cluster}
  IsDataPlaneNode: {type: bool, default: false, since: 26.2.0, change: cluster}
  KontrollerPort: {type: int, default: 3113, since: 26.2.0}
  KontrollerPortAdvertiseAs: {type: int, default: 0, since: 26.2.0}
  KontrollerHostAdvertiseAs: {type: string, default: null, since: 26.2.0}
  KontrolPlaneBootstrapSeed: {type: "endpoint[]", default: [], since: 26.2.0}
  KontrolPlaneApiSeed: {type: "endpoint[]", default: [], since: 26.2.0}
  KontrolPlaneLowerElectionTimeoutMs: {type: int, default: 700, since: 26.2.0}
  KontrolPlaneUpperElectionTimeoutMs: {type: int, default: 1000, since: 26.2.0}
  KontrolPlaneAppointmentTimeoutMs: {type: int, default: 1000, since: 26.2.0}
Database Options:
  MinFlushDelayMs: {type: double, default: 2, since: 3.4.0}
  DisableScavengeMerging: {type: bool, default: false, since: 3.4.0}
  ScavengeHistoryMaxAge: {type: int, default: 30, since: 4.0.3, after: 3.4.0}
  CachedChunks: {type: int, default: -1, since: 3.4.0}
  ChunksCacheSize: {type: int64, default: 536871424, since: 3.4.0}
  MaxMemTableSize: {type: int, default: 1000000, since: 3.4.0}
  HashCollisionReadLimit: {type: int, default: 100, since: 4.0.3, after: 3.4.0}
  Db: {type: string, default: /var/lib/eventstore, later: {25.0.0: /var/lib/kurrentdb}, since: 3.4.0, path: true}
  Index: {type: string, default: null, since: 3.4.0, path: true}
  Transform: {type: string, default: identity, since: 24.6.0}
  MemDb: {type: bool, default: false, since: 3.4.0, deprecated: 25.1.0}
  UseIndexBloomFilters: {type: bool, default: true, since: 21.10.0}
  IndexCacheSize: {type: int, default: 0, since: 21.10.0}
  SkipDbVerify: {type: bool, default: false, since: 3.4.0}
  WriteThrough: {type: bool, default: false, since: 4.0.3, after: 3.4.0}
  Unbuffered: {type: bool, default: false, since: 4.0.3, after: 3.4.0, deprecated: 24.6.0}
  ChunkInitialReaderCount: {type: int, default: 5, since: 4.1.4, after: 4.0.3, deprecated: 24.6.0}
  PrepareTimeoutMs: {type: int, default: 2000, since: 3.4.0}
  CommitTimeoutMs: {type: int, default: 2000, since: 3.4.0}
  WriteTimeoutMs: {type: int, default: 2000, since: 20.6.0}
  TcpReadTimeoutMs: {type: int, default: 10000, since: 23.10.7, until: "23.10"}
  UnsafeDisableFlushToDisk: {type: bool, default: false, since: 3.4.0}
  UnsafeIgnoreHardDelete: {type: bool, default: false, since: 4.0.3, after: 3.4.0, deprecated: 22.10.0}
  SkipIndexVerify: {type: bool, default: false, since: 4.1.0}
  IndexCacheDepth: {type: int, default: 16, since: 3.4.0}
  OptimizeIndexMerge: {type: bool, default: false, since: 4.1.4, after: 4.0.3, until: "24.10", deprecated: 22.10.0}
  AlwaysKeepScavenged: {type: bool, default: false, since: 4.0.3, after: 3.4.0, until: "24.10", deprecated: 22.10.0}
  ReduceFileCachePressure: {type: bool, default: false, since: 5.0.11, after: 4.1.4}
  InitializationThreads: {type: int, default: 1, since: 5.0.11, after: 4.1.4}
  ReaderThreadsCount: {type: int, default: 4, later: {20.6.0: 0}, since: 4.0.3, after: 3.4.0}
  MaxAutoMergeIndexLevel: {type: int, default: 2147483647, since: 5.0.11, after: 4.1.4}
  WriteStatsToDb: {type: bool, default: true, later: {20.6.0: false}, since: 5.0.11, after: 4.1.4}
  MaxTruncation: {type: int64, default: 268435456, since: 20.6.0}
  ChunkSize: {type: int, default: 268435456, since: 21.6.0}
  StatsStorage: {type: enum, default: File, allowed: ["None", Stream, File, StreamAndFile], since: 21.6.0}
  DbLogFormat: {type: enum, default: V2, allowed: [V2, ExperimentalV3], since: 21.6.0}
  StreamExistenceFilterSize: {type: int64, default: 256000000, since: 21.10.0}
  ScavengeBackendPageSize: {type: int, default: 16384, since: 22.10.0}
  ScavengeBackendCacheSize: {type: int64, default: 67108864, since: 22.10.0}
  ScavengeHashUsersCacheCapacity: {type: int, default: 100000, since: 22.10.0}
gRPC Options:
  CompressionLevel: {type: enum, default: Optimal, allowed: [Optimal, Fastest, NoCompression, SmallestSize], since: 26.1.1}
  KeepAliveInterval: {type: int, default: 10000, since: 20.10.2}
  KeepAliveTimeout: {type: int, default: 10000, since: 20.10.2}
Interface Options:
  IntIp: {type: ip, default: 127.0.0.1, since: 3.4.0, until: "24.10", renamed: ReplicationIp, deprecated: 23.10.0, change: cluster}
  ReplicationIp: {type: ip, default: "127.0.0.1", since: 23.10.0, change: cluster}
  ExtIp: {type: ip, default: "127.0.0.1", since: 20.6.0, until: "24.10", renamed: NodeIp, deprecated: 23.10.0, change: cluster}
  NodeIp: {type: ip, default: "127.0.0.1", since: 23.10.0, change: cluster}
  HttpPort: {type: int, default: 2113, since: 20.6.0, until: "24.10", renamed: NodePort, deprecated: 23.10.0, change: cluster}
  NodePort: {type: int, default: 2113, since: 23.10.0, change: cluster}
  EnableExternalTcp: {type: bool, default: false, since: 20.6.0, until: "23.10", deprecated: 21.10.0}
  IntTcpPort: {type: int, default: 1112, since: 3.4.0, until: "24.10", renamed: ReplicationPort, deprecated: 23.10.0, change: cluster}
  ReplicationPort: {type: int, default: 1112, since: 23.10.0, change: cluster}
  ExtTcpPort: {type: int, default: 1113, since: 3.4.0, until: "23.10", renamed: NodeTcpPort, deprecated: 23.10.0}
  NodeTcpPort: {type: int, default: 1113, since: 23.10.0, until: "23.10"}
  ExtHostAdvertiseAs: {type: string, default: null, since: 20.6.0, until: "23.10", renamed: NodeHostAdvertiseAs, deprecated: 23.10.0, change: cluster}
  NodeHostAdvertiseAs: {type: string, default: null, since: 23.10.0, change: cluster}
  IntHostAdvertiseAs: {type: string, default: null, since: 20.6.0, until: "24.10", renamed: ReplicationHostAdvertiseAs, deprecated: 23.10.0, change: cluster}
  ReplicationHostAdvertiseAs: {type: string, default: null, since: 23.10.0, change: cluster}
  AdvertiseHostToClientAs: {type: string, default: null, since: 20.6.1}
  AdvertiseHttpPortToClientAs: {type: int, default: 0, since: 20.6.1, until: "24.10", renamed: AdvertiseNodePortToClientAs, deprecated: 23.10.0}
  AdvertiseNodePortToClientAs: {type: int, default: 0, since: 23.10.0}
  AdvertiseTcpPortToClientAs: {type: int, default: 0, since: 20.6.1, until: "23.10"}
  ExtTcpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "23.10", renamed: NodeTcpPortAdvertiseAs, deprecated: 23.10.0}
  NodeTcpPortAdvertiseAs: {type: int, default: 0, since: 23.10.0, until: "23.10"}
  HttpPortAdvertiseAs: {type: int, default: 0, since: 20.6.0, until: "24.10", renamed: NodePortAdvertiseAs, deprecated: 23.10.0, change: cluster}
  NodePortAdvertiseAs: {type: int, default: 0, since: 23.10.0, change: cluster}
  IntTcpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "24.10", renamed: ReplicationTcpPortAdvertiseAs, deprecated: 23.10.0, change: cluster}
  ReplicationTcpPortAdvertiseAs: {type: int, default: 0, since: 23.10.0, change: cluster}
  IntTcpHeartbeatTimeout: {type: int, default: 700, since: 3.4.0, until: "24.10", renamed: ReplicationHeartbeatTimeout, deprecated: 23.10.0}
  ReplicationHeartbeatTimeout: {type: int, default: 700, since: 23.10.0}
  ExtTcpHeartbeatTimeout: {type: int, default: 1000, since: 3.4.0, until: "23.10", renamed: NodeHeartbeatTimeout, deprecated: 23.10.0}
  NodeHeartbeatTimeout: {type: int, default: 1000, since: 23.10.0, until: "23.10"}
  IntTcpHeartbeatInterval: {type: int, default: 700, since: 3.4.0, until: "24.10", renamed: ReplicationHeartbeatInterval, deprecated: 23.10.0}
  ReplicationHeartbeatInterval: {type: int, default: 700, since: 23.10.0}
  ExtTcpHeartbeatInterval: {type: int, default: 2000, since: 3.4.0, until: "23.10", renamed: NodeHeartbeatInterval, deprecated: 23.10.0}
  NodeHeartbeatInterval: {type: int, default: 2000, since: 23.10.0, until: "23.10"}
  EnableUnixSocket: {type: bool, default: false, since: 23.6.0}
  GossipOnSingleNode: {type: bool, default: false, later: {21.10.0: null}, since: 4.0.3, after: 3.4.0, until: "24.10", deprecated: 21.10.0}
  ConnectionPendingSendBytesThreshold: {type: int, default: 10485760, since: 4.0.3, after: 3.4.0}
  ConnectionQueueSizeThreshold: {type: int, default: 50000, since: 5.0.11, after: 4.1.4}
  DisableAdminUi: {type: bool, default: false, since: 20.6.0}
  DisableStatsOnHttp: {type: bool, default: false, since: 20.6.0}
  DisableGossipOnHttp: {type: bool, default: false, since: 20.6.0}
  EnableTrustedAuth: {type: bool, default: false, since: 3.4.0}
  DisableInternalTcpTls: {type: bool, default: false, since: 20.6.0, until: "24.10", deprecated: 21.10.0, change: cluster}
  DisableExternalTcpTls: {type: bool, default: false, since: 20.6.0, until: "23.10", deprecated: 21.10.0}
  EnableAtomPubOverHttp: {type: bool, default: false, since: 20.6.0}  # deprecated since 21.10, and nothing replaces it
Projection Options:
  RunProjections: {type: enum, default: None, allowed: [None, System, All], since: 3.4.0}
  StartStandardProjections: {type: bool, default: false, since: 3.4.0}
  ProjectionThreads: {type: int, default: 3, since: 3.4.0}
  ProjectionsQueryExpiry: {type: int, default: 5, since: 4.1.4, after: 4.0.3}
  FaultOutOfOrderProjections: {type: bool, default: false, since: 5.0.11, after: 4.1.4}
  ProjectionCompilationTimeout: {type: int, default: 500, since: 21.6.0}
  ProjectionExecutionTimeout: {type: int, default: 250, since: 21.6.0}
  MaxProjectionStateSize: {type: int, default: 2147483647, later: {25.1.0: 16777216}, since: 24.10.4}
  MaxPartitionStateCacheSize: {type: int, default: 100000, since: 26.1.0}
Logging Options:
  Log: {type: string, default: /var/log/eventstore, later: {25.0.0: /var/log/kurrentdb}, since: 3.4.0, path: true}
  LogConfig: {type: string, default: logconfig.json, since: 21.6.0, earlier: [20.10.4], path: true}
  LogLevel: {type: enum, default: Default, allowed: [Default, Verbose, Debug, Information, Warning, Error, Fatal],
             more: {25.0.0: [Trace, Critical, "None"]}, since: 20.6.1, change: reload}
  LogConsoleFormat: {type: enum, default: Plain, allowed: [Plain, Json], since: 21.10.0, earlier: [20.10.5]}
  LogFileSize: {type: int, default: 1073741824, since: 21.10.0}
  LogFileInterval: {type: enum, default: Day, allowed: [Infinite, Year, Month, Day, Hour, Minute], since: 21.10.0}
  LogFileRetentionCount: {type: int, default: 31, since: 21.10.0, earlier: [20.10.5]}
  DisableLogFile: {type: bool, default: false, since: 21.10.0, earlier: [20.10.5]}
Up to 5.x:
  Defines: {type: "string[]", default: [], since: 3.4.0, until: "5.0"}
  DisableHTTPCaching: {type: bool, default: false, since: 3.4.0, until: "5.0"}
  MonoMinThreadpoolSize: {type: int, default: 10, since: 3.4.0, until: "5.0"}
  ExtIp: {type: ip, default: 127.0.0.1, since: 3.4.0, until: "5.0"}
  IntHttpPort: {type: int, default: 2112, since: 3.4.0, until: "5.0", change: cluster}
  ExtHttpPort: {type: int, default: 2113, since: 3.4.0, until: "5.0"}
  IntSecureTcpPort: {type: int, default: 0, since: 3.4.0, until: "5.0", change: cluster}
  ExtSecureTcpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "5.0"}
  ExtSecureTcpPort: {type: int, default: 0, since: 3.4.0, until: "5.0"}
  ExtIpAdvertiseAs: {type: ip, default: null, since: 3.4.0, until: "5.0"}
  ExtHttpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "5.0"}
  IntIpAdvertiseAs: {type: ip, default: null, since: 3.4.0, until: "5.0", change: cluster}
  IntSecureTcpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "5.0", change: cluster}
  IntHttpPortAdvertiseAs: {type: int, default: 0, since: 3.4.0, until: "5.0", change: cluster}
  StreamInfoCacheCapacity: {type: int, default: 100000, since: 5.0.10, until: "5.0"}
  Force: {type: bool, default: false, since: 3.4.0, until: "5.0"}
  AdminOnExt: {type: bool, default: true, since: 3.4.0, until: "5.0"}
  StatsOnExt: {type: bool, default: true, since: 3.4.0, until: "5.0"}
  GossipOnExt: {type: bool, default: true, since: 3.4.0, until: "5.0"}
  IntHttpPrefixes: {type: "string[]", default: [], since: 3.4.0, until: "5.0"}
  ExtHttpPrefixes: {type: "string[]", default: [], since: 3.4.0, until: "5.0"}
  AddInterfacePrefixes: {type: bool, default: true, since: 3.4.0, until: "5.0"}
  UseInternalSsl: {type: bool, default: false, since: 3.4.0, until: "5.0", change: cluster}
  DisableInsecureTCP: {type: bool, default: false, since: 4.0.3, after: 3.4.0, until: "5.0", change: cluster}
  SslTargetHost: {type: string, default: n/a, since: 3.4.0, until: "5.0"}
  SslValidateServer: {type: bool, default: true, since: 3.4.0, until: "5.0"}
  BetterOrdering: {type: bool, default: false, since: 4.0.3, after: 3.4.0, until: "5.0"}
  StructuredLog: {type: bool, default: true, since: 5.0.0, until: "5.0"}
