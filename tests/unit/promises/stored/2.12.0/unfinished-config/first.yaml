---
Db: /srv/first
Insecure: true
NodePort: 2113
ReplicationPort: 1112
StatsPeriodSec: 60
