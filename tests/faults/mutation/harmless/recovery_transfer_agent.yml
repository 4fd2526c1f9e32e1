# SPDX-License-Identifier: GPL-3.0-or-later
---
Neither None nor 0 is the number of an error:
  - "recovery/transfer_agent.read: without `0`"
  - "recovery/transfer_agent.serve: without `0`"
The file is read in vain, as a link never replaces one that exists:
  - "recovery/transfer_agent._link_from_other_backups: without `not (directory / name).exists()`"
It changes only the size of a pipe, and a failure to do so is ignored:
  - "recovery/transfer_agent.serve: skips `widen_pipe(pipe.fileno())`"
  - "recovery/transfer_agent.widen_pipe: never `sys.platform == 'linux'`"
  - "recovery/transfer_agent.widen_pipe: always `sys.platform == 'linux'`"
  - "recovery/transfer_agent.widen_pipe: skips `fcntl.fcntl(descriptor, _F_SETPIPE_SZ, 4 * BLOCK_BYTES)`"
The FileNotFoundError is suppressed, and nothing follows in that block:
  - "recovery/transfer_agent._link_if_intact: reverses `missing_ok=True`"
  - "recovery/transfer_agent._map_similar_files: always `of_node`"
It only computes a checksum that is not compared:
  - "recovery/transfer_agent._append_and_finish: without `has_checksum`"
  - "recovery/transfer_agent._append_and_finish: without `has_checksum` (2)"
It only advises the kernel on its cache, and fsync makes the file durable:
  - "recovery/transfer_agent._append_and_finish: skips `_flush_and_drop_cache(stream)`"
  - "recovery/transfer_agent._append_and_finish: skips `_flush_and_drop_cache(stream)` (2)"
  - "recovery/transfer_agent._flush_and_drop_cache: never `hasattr(os, 'posix_fadvise')`"
  - "recovery/transfer_agent._flush_and_drop_cache: skips `os.posix_fadvise(stream.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)`"
A read of no bytes ends the loop too:
  - "recovery/transfer_agent._read_range: without `start < end`"
  - "recovery/transfer_agent._read_range: becomes `start <= end`"
