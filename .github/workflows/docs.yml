# SPDX-License-Identifier: GPL-3.0-or-later
# Publishes the manual. In the repository's settings, the source of Pages must be GitHub Actions.
---
name: docs
"on":
  workflow_dispatch:
permissions:
  contents: read
concurrency: pages
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7 # reads .python-version
      - run: make docs
      - uses: actions/upload-pages-artifact@v4
        with:
          path: .cache/site/html
  deploy:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v4
