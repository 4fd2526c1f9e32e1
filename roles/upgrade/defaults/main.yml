# SPDX-License-Identifier: GPL-3.0-or-later
---
upgrade_abandon: ""
upgrade_accept: ""
upgrade_from: ""
upgrade_last_turn: false
upgrade_shortest: false
upgrade_stop_all: false
