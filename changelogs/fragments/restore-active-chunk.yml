bugfixes:
  - restore - a node whose log ended with the last record of a chunk kept that chunk without its footer, so that its restored log was corrupt.
