# SPDX-License-Identifier: GPL-3.0-or-later
---
title: eventstore.cluster
is_other_project: true # so that it lists no plugins, and runs in a checkout
changes_file: changelog.yaml
changes_format: combined
keep_fragments: false
mention_ancestor: true
notesdir: fragments
output:
  - file: CHANGELOG.md
    format: md
    global_toc: false
prelude_section_name: release_summary
prelude_section_title: Release Summary
sanitize_changelog: true
sections:
  - [security_fixes, Security Fixes]
  - [major_changes, Major Changes]
  - [minor_changes, Minor Changes]
  - [breaking_changes, Breaking Changes / Porting Guide]
  - [deprecated_features, Deprecated Features]
  - [removed_features, Removed Features]
  - [bugfixes, Bugfixes]
  - [known_issues, Known Issues]
trivial_section_name: trivial
changelog_nice_yaml: true
vcs: none
