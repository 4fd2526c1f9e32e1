bugfixes:
  - restore - a node whose log ended with the last record of a chunk kept that chunk without its footer, so that its restored log was corrupt.
  - restore - the preview warns if ``restore_until`` takes a log that an earlier restore had replaced by that time, as after ``restore_discard``.
  - repair - up to 23.6, a torn batch that began in a chunk which was replaced by a scavenged copy left a corrupt log. Such a repair is now refused.
  - restore - a backup that a wrong clock has dated in the future no longer passes for proof that nothing was written before ``restore_until``.
