kronika_test(record_batch_test LAYER unit
  SOURCES record_batch_test.cc record_reader_test.cc recompress_test.cc golden_test.cc
          ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc
  DEPS kronika_record_batch)
