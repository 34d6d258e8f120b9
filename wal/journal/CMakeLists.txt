kronika_library(kronika_journal
  SOURCES
    chain.cc
    commit.cc
    describe.cc
    format.cc
    group_commit.cc
    journal.cc
    journal_files.cc
    opening.cc
    position_index.cc
    read.cc
    replay.cc
    rewrite.cc
    room.cc
    room_of_journal.cc
    scan.cc
    verdict.cc
    write_queue.cc
  DEPS kronika_base)
# GCC 12 warns falsely about a std::expected that is moved, when <vector> comes out of a precompiled header.
set_source_files_properties(opening.cc PROPERTIES COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
