# SPDX-License-Identifier: GPL-3.0-or-later
# The vendor's own packages on Windows. The controller runs in WSL 1, which has the addresses of the runner. The steps are in scripts/windows.
---
name: windows
"on":
  schedule:
    - cron: "53 4 * * 3"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  cluster:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: windows-2022, connection: winrm}
          - {os: windows-2025, connection: psrp}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Create an administrator with a random password, and enable WinRM
        shell: powershell
        run: .\scripts\windows\prepare.ps1 -PasswordFile C:\es-ci-password
      - name: Install the packages with Chocolatey
        shell: powershell
        run: |
          .\scripts\windows\install_package.ps1 -Name eventstoredb-ee -Series '24.10' -Source https://nuget.eventstore.com/eventstore/v2/
          .\scripts\windows\install_package.ps1 -Name kurrentdb -Series '26.0'
          # Chocolatey keeps one version of a package. This one is packed as the guide says, with backslashes in its names.
          Copy-Item C:\ProgramData\chocolatey\lib\kurrentdb C:\es-ci\26.0\kurrentdb -Recurse
          Compress-Archive C:\es-ci\26.0\kurrentdb\* C:\es-ci\26.0\kurrentdb.zip
          choco uninstall kurrentdb --yes
          .\scripts\windows\install_package.ps1 -Name kurrentdb -Series '26.1'
      - uses: Vampire/setup-wsl@v7
        with:
          distribution: Ubuntu-24.04
          wsl-version: 1
          additional-packages: git pipx
      # The checkout of Windows has CRLF. In WSL it is writable for all, so Ansible would ignore its ansible.cfg.
      - name: Copy the repository into WSL, and install Ansible
        shell: wsl-bash {0}
        run: |
          umask 022
          mkdir /opt/cluster
          git -c safe.directory='*' -c core.autocrlf=false archive HEAD | tar -x -C /opt/cluster
          pipx run uv python install "$(cat /opt/cluster/.python-version)"
          /opt/cluster/scripts/venv dev
      - name: Deploy a cluster, and restart, upgrade, restore, take over and remove it
        shell: wsl-bash {0}
        timeout-minutes: 200 # less than the job's, so that the report is uploaded
        run: |
          umask 022
          packages=/mnt/c/ProgramData/chocolatey/lib
          /opt/cluster/.venv/bin/python /opt/cluster/scripts/windows/job.py --connection ${{ matrix.connection }} \
            --password-file /mnt/c/es-ci-password --report /mnt/c/es-ci/report \
            "$packages/eventstoredb-ee" /mnt/c/es-ci/26.0/kurrentdb "$packages/kurrentdb"
      - name: Upload the raw output of sc, reg, netsh and netstat, and the logs
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.os }}-${{ matrix.connection }}
          path: |
            C:/es-ci/report
            C:/es-ci/node*/log
