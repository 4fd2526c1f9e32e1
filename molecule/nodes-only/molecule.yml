# SPDX-License-Identifier: GPL-3.0-or-later
# Database nodes without managers, found by a DNS name.
---
{}
