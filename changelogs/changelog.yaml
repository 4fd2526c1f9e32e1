---
ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: Commit ``6a90b64b``. The first release.
    release_date: '2026-11-23'
  2.0.0:
    changes:
      release_summary: Commit ``ddf2cb33``. EventStoreDB, KurrentDB and Windows hosts; certificates, backups, users, scavenges and scaling.
    release_date: '2026-12-24'
  2.1.0:
    changes:
      release_summary: Commit ``7e990bf9``. Taking over a running cluster, patching, clones, definitions and scheduled jobs.
    release_date: '2026-12-26'
  2.10.0:
    changes:
      release_summary: Commit ``876b5989``. Migration of a cluster of 3.4 to 5.0 in one step.
    release_date: '2027-01-03'
  2.11.0:
    changes:
      release_summary: Commit ``d4c8bd11``. Checks of clients and a rollback for migrations, which can hide a stream in this release.
    release_date: '2027-01-04'
  2.12.0:
    changes:
      release_summary: Commit ``2965c02c``. Everyday playbooks that work after a reboot, and beside a hung node or a full disk.
    release_date: '2027-01-05'
  2.2.0:
    changes:
      release_summary: Commit ``323a8cc6``. Most playbooks on Windows hosts.
    release_date: '2026-12-26'
  2.3.0:
    changes:
      release_summary: Commit ``82760d5f``. Point-in-time restore, and failover to a second site.
    release_date: '2026-12-27'
  2.4.0:
    changes:
      release_summary: Commit ``d3839ff5``. Finding and repairing corruption, and fixes of bugs that could lose data.
    release_date: '2026-12-27'
  2.5.0:
    changes:
      release_summary: Commit ``8080ea8c``. An encrypted backup repository with continuous backup.
    release_date: '2026-12-29'
  2.6.0:
    changes:
      release_summary: Commit ``57f2f48e``. Fixes of restores that returned the wrong data.
    release_date: '2026-12-31'
  2.7.0:
    changes:
      release_summary: Commit ``38655968``. Fixes of runs that succeeded without doing what was asked.
    release_date: '2026-12-31'
  2.8.0:
    changes:
      release_summary: Commit ``c9d26eb4``. Fixes of runs that left a node unable to start.
    release_date: '2027-01-01'
  2.9.0:
    changes:
      release_summary: Commit ``b0934dbd``. Security fixes, and restarts of a manager by its name.
    release_date: '2027-01-02'
