# SPDX-License-Identifier: GPL-3.0-or-later
---
On a host without planned nodes or servers, the services are only listed, and compared with nothing:
  - "service/planned.find_foreign_services: always `machine['nodes']`"
  - "service/planned.find_service_conflicts: always `machine['nodes']`"
  - "service/planned.find_other_clusters: never `not servers`"
The nodes in containers are only listed; a process outside of containers is none of them:
  - "service/planned.explain_port_holder: always `is_published or procfs.is_of_container(pid)`"
Only the wording of a message changes:
  - "service/planned.explain_port_holder: without `'an unknown directory'`"
  - "service/planned.explain_port_holder: never `service` (2)"
  - "service/planned.explain_port_holder: always `service` (2)"
An empty name is returned either way:
  - "service/planned.find_service_of_other_cluster: without `not name`"
