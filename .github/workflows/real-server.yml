# SPDX-License-Identifier: GPL-3.0-or-later
# The vendor's own packages. All steps are programs of this repository, which run on any Debian or Ubuntu with a package.
---
name: real server
"on":
  push:
    branches: [main]
  schedule:
    - cron: "41 4 * * 2"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  cluster:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        new: ["26.0", "26.1"]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Fetch the packages; apt checks their signatures
        run: sudo scripts/fetch_packages eventstoredb-ee=24.10 kurrentdb=${{ matrix.new }}
      - id: venv
        run: scripts/venv dev
      - name: Compare the packages with what the collection expects
        run: .venv/bin/python scripts/package.py .cache/packages/*.deb
      - name: Deploy a cluster, restart, back up, restore and upgrade it
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        run: .venv/bin/python scripts/real_server.py .cache/packages/eventstoredb-ee_*.deb .cache/packages/kurrentdb_*.deb
      - name: Install the older package on three machines, take its nodes over, and do the same
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        run: sudo .venv/bin/python scripts/real_server.py --packaged .cache/packages/eventstoredb-ee_*.deb .cache/packages/kurrentdb_*.deb
      - name: Show what the stand-in should learn
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        continue-on-error: true
        run: .venv/bin/python scripts/compare.py .cache/packages/kurrentdb_*.deb
