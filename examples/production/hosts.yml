# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  hosts:
    es1.example.test:
    es2.example.test:
    es3.example.test:
