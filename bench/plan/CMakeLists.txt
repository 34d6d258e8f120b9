add_executable(bench_plan main.cc)
target_link_libraries(bench_plan PRIVATE kronika_metadata)
