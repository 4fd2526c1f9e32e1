# SPDX-License-Identifier: GPL-3.0-or-later
"""The everyday playbooks in the ordinary states of a cluster that has been in use."""
