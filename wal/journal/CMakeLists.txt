kronika_sources(kronika_wal
  commit_pacer.cc load_monitor.cc run_policy.cc
  recovery/describe.cc format.cc group_commit.cc journal.cc journal_files.cc journal_reader.cc journal_rewriter.cc journal_space.cc
  journal_writer.cc payload_reader.cc payload_writer.cc position_index.cc range_reader.cc room.cc verdict.cc write_queue.cc recovery/chain.cc
  recovery/backlog.cc recovery/opening.cc recovery/replay.cc recovery/scan.cc)
