# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Install the certificates of one host's nodes
    description:
      - Reads the plan of the role P(eventstore.cluster.preflight#role) and the files in O(eventstore.cluster.preflight#role:main:eventstore_certificates) on
        the controller. Does nothing up to 5.x and without TLS.
      - Checks the certificates of all hosts before it changes one of them.
      - Run it after the roles P(eventstore.cluster.preflight#role) and P(eventstore.cluster.distribution#role).
    options:
      certificates_part:
        description:
          - V(all) installs exactly the files of the controller.
          - V(authorities) adds the CAs, and keeps the certificate and the other CAs of the host.
          - V(certificate) replaces the certificate, and keeps the other CAs of the host.
          - A host without a certificate always gets everything.
        choices: [all, authorities, certificate]
        default: all
      certificates_renew_days:
        description: If the CA key is available, a certificate is reissued when it has fewer than this many days left.
        type: int
        default: 30
