# Many members of many consumer groups in one process, for `bench/run.sh compare`.
add_executable(bench_groups main.cc readable_set.cc swarm.cc)
target_link_libraries(bench_groups PRIVATE kronika_flags kronika_client)
