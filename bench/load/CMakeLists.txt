# The load of `bench/run.sh compare`: librdkafka, so that Kronika and its peer meet the same client.
pkg_check_modules(RDKAFKA IMPORTED_TARGET rdkafka)
if(RDKAFKA_FOUND)
  add_executable(bench_load main.cc produce.cc consume.cc)
  target_link_libraries(bench_load PRIVATE kronika_flags PkgConfig::RDKAFKA)
endif()
