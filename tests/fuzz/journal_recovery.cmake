kronika_fuzz(fuzz_journal_recovery
  SOURCES journal_recovery.cc
  DEPS kronika_wal COVERS wal
  ARGS --slow)  # most of its inputs are journals that get replayed
