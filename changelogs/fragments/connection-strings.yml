# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    site, migrate - the printed TCP connection strings always set ``UseSslConnection``, because .NET libraries from 20.6 on use TLS by default. A cluster before
    3.7 gets a string with ``ConnectTo``, which its library requires, and so does one with ``GossipOnExt: false``.
