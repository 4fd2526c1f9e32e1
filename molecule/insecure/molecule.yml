# SPDX-License-Identifier: GPL-3.0-or-later
# Nodes of 24.10 without certificates, which find each other by gossip seeds.
---
{}
