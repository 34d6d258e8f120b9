add_executable(bench_catalog main.cc)
target_link_libraries(bench_catalog PRIVATE kronika_wal)
