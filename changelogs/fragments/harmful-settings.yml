---
bugfixes:
  - >-
    An ``Index`` that is the directory of the data, also through a link or a bind mount, that is or contains another planned directory, or that has other
    files, is refused with ``unsafe-index``. At each start a node deletes every file there that is not a part of its index, so ``move_data`` could end
    with success and leave no log on any machine.
