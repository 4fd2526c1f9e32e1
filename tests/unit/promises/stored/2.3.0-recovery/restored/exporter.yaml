DiscoverViaDns: false
EnableWatchdog: false
ExtHttpPort: 9448
ExtIp: 127.0.216.14
IntHttpPort: 0
Replicas: 1
WatchdogConfig: /srv/lab/.lab/node4/config/exporter.esconfig
