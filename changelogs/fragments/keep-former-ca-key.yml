# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - certificates - ``new_ca`` overwrote ``ca/ca.key`` if there was no ``ca/ca.crt``, as when the CA's certificate is
    named ``ca.pem``. The key is now kept in the same directory, with the date and time as its name.
  - es_certificates - replacing the certificates of a host deleted a CA's private key in their ``ca`` directory. The
    module now asks you to move the key first, as it does for other files, and says so in a dry run too.
security_fixes:
  - es_certificates - if a host had a CA's private key in the ``ca`` directory of its certificates, or a key in
    ``node.crt``, ``state=tried`` returned the key, so that ``-v`` could print it. The playbooks never put a key there.
