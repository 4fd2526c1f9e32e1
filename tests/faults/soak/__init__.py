# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak runs playbooks, timers and faults one after and beside another, and checks that no data are lost."""
