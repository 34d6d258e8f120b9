# The decoder is compiled again, so that only it gets the counters, and not all handlers of its unit.
kronika_fuzz(fuzz_telemetry
  SOURCES telemetry.cc text_target.cc ${CMAKE_SOURCE_DIR}/broker/kafka/clients/pushed_metrics.cc ${CMAKE_SOURCE_DIR}/broker/model/metrics.cc
  DEPS kronika_wal protobuf::libprotobuf)
