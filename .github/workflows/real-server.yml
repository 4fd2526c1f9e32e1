# SPDX-License-Identifier: GPL-3.0-or-later
# The vendor's own packages. All steps are programs of this repository, which run on any Debian or Ubuntu with a package.
# This workflow has never run. The programs have been rehearsed with the stand-in.
---
name: real server
"on":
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
        run: sudo scripts/install/fetch_packages eventstoredb-ee=24.10 kurrentdb=${{ matrix.new }}
      - uses: actions/setup-python@v7 # reads .python-version
      - id: venv
        run: scripts/venv dev
      - name: Compare the packages with what the collection expects
        run: .venv/bin/python scripts/package.py .cache/packages/*.deb
      - name: Deploy a cluster, restart, back up, restore, and upgrade it with a pause
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        run: .venv/bin/python scripts/real_server.py .cache/packages/eventstoredb-ee_*.deb .cache/packages/kurrentdb_*.deb
      - name: Install the older package on three machines, take its nodes over, and do the same
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        run: sudo .venv/bin/python scripts/real_server.py --packaged .cache/packages/eventstoredb-ee_*.deb .cache/packages/kurrentdb_*.deb
      - name: Show what the stand-in should learn
        if: ${{ !cancelled() && steps.venv.outcome == 'success' }}
        continue-on-error: true
        run: .venv/bin/python scripts/compare.py .cache/packages/kurrentdb_*.deb
  recovery:
    runs-on: ${{ matrix.image && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - {package: eventstoredb-ee=24.10, nodes: 3, system: debian-12}
          - {package: kurrentdb=26.1, nodes: 3, system: debian-13}
          - {package: kurrentdb=26.2, nodes: 1, system: ubuntu-24.04} # a cluster would need a licence key
          - {image: 26.1.2-experimental-arm64-10.0-noble, nodes: 3, system: ubuntu-24.04}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7 # reads .python-version
      - run: scripts/venv dev
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y rclone
      - name: Fetch the package; apt checks its signature
        if: matrix.package
        run: sudo scripts/install/fetch_packages ${{ matrix.package }}
      - name: Take the build for arm64 from the vendor's container image
        if: matrix.image
        env:
          TAG: ${{ matrix.image }}
        run: |
          name=kurrentdb-v${TAG%%-*}
          docker cp "$(docker create "kurrentplatform/kurrentdb:$TAG"):/opt/kurrentdb" "$name"
          test -e "$name/kurrentd" || mv "$name/KurrentDB" "$name/kurrentd"
          mkdir -p .cache/packages
          tar -czf ".cache/packages/$name.tar.gz" "$name"
      - name: Back up to a repository, drill, repair, restore to a point in time, lose every host, and export
        run: sudo env LAB_HOSTS_SYSTEM=${{ matrix.system }} .venv/bin/python scripts/real_recovery.py --nodes ${{ matrix.nodes }} .cache/packages/*
