# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Install the certificates of one machine's nodes
    description:
      - Reads the plan of role P(eventstore.cluster.preflight#role) and the files in O(eventstore.cluster.preflight#role:main:eventstore_certificates) on the
        controller. Does nothing up to 5.x and without TLS.
      - Checks the certificates of all machines before it changes one of them. See M(eventstore.cluster.es_certificates).
    options:
      certificates_part:
        description: The part to replace, as in O(eventstore.cluster.es_certificates#module:part).
        choices: [all, authorities, certificate]
        default: all
      certificates_renew_days:
        description: If the CA is your own, it signs a new certificate when the present one is valid for fewer days.
        type: int
        default: 30
