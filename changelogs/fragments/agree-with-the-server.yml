# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "es_config - with ``exclusive: false``, it can set the settings of a section such as ``Licensing``, and keeps the other ones."
bugfixes:
  - >-
    es_service - a node is no longer stopped if its version would refuse its certificates: extra lines in the key file, a key other than RSA, a root in the
    node's chain, a CA that is not a root or not the first in its file, or a common name other than the reserved one. Nor is it stopped if its account cannot
    read a CA file or write to ``Index``.
  - >-
    es_service - it accepts comments and trailing commas in ``config/*.json``, Red Hat's ``ca-bundle.trust.crt`` among the CAs, and arguments such as
    ``--KurrentDB:Section:Name``. With ``DisableTls``, it says that the option is unsupported instead of asking for a certificate.
  - "es_config - with ``exclusive: false``, a missing or invalid value that the file already had causes a warning instead of a refusal."
  - Several CA certificates with Windows line ends, or without a final line break, can now be read.
  - From 23.10 on, common names are compared without regard to case, as the server compares them.
  - "New keys are written as PKCS #1. According to their source, servers before 23.6 cannot read the PKCS #8 form that was written before."
