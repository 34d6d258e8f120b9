kronika_library(kronika_journal
  SOURCES chain.cc describe.cc format.cc group_commit.cc journal.cc journal_files.cc journal_reader.cc journal_rewriter.cc
    journal_space.cc journal_writer.cc opening.cc payload_reader.cc payload_writer.cc position_index.cc replay.cc room.cc
    scan.cc verdict.cc write_queue.cc
  DEPS kronika_base)
