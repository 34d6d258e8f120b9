add_executable(bench_journal main.cc)
target_link_libraries(bench_journal PRIVATE kronika_wal kronika_base)
