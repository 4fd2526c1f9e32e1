# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - The new playbook ``rotate_secrets`` replaces the generated passwords of the administrators, the generated CA and the nodes' keys. Clients go on with the
    former CA. Update the collection on every controller first, because ``site`` of release 3.0.0 would lock out these clients afterwards.
  - Certificates of a generated CA last as long as that CA, ten years. An existing cluster gets them at its next ``site``, without a restart, and ``status``
    warns until then.
minor_changes:
  - "A user in ``eventstore_users`` can have ``generate_password: true``. The new module ``es_connection_info`` returns that password, the connection string and
    the CA to a play on the application's servers."
  - status - it warns a year before the CA expires.
breaking_changes:
  - users - once the inventory has a password in place of the generated login, the others of ``admin``, ``ops`` and ``ansible`` get a password that nobody
    keeps. If someone logs in as one of them, first list that user in ``eventstore_users``, with a password if it has a generated one.
  - renew_certificates - it fails if the certificates are due but the CA expires as soon. Replace the CA, with ``rotate_secrets`` if it is a generated one.
  - Safari, and programs that trust the CA through Apple's keychain, reject certificates of ten years. For them, keep the CA on the controller.
