kronika_fuzz(fuzz_journal_recovery
  SOURCES journal_recovery.cc
  DEPS kronika_journal
  ARGS --slow)  # most of its inputs are journals that get replayed
