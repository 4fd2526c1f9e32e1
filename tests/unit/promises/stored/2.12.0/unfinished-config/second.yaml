---
Db: /srv/second
Insecure: true
NodePort: 2114
ReplicationPort: 1113
StatsPeriodSec: 30
