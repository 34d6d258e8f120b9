kronika_test(base_unit_test LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc loop_contract_test.cc files_contract_test.cc fake_disk_test.cc
    kv_contract_test.cc descriptors_test.cc store_errors_test.cc faulty_files_test.cc spdlog_log_test.cc queue_test.cc socket_stream_test.cc values_test.cc utf8_test.cc re2_syntax_test.cc turn_meter_test.cc
    scope_test.cc timer_heap_test.cc read_pacer_test.cc space_reclaimer_test.cc
  DEPS kronika_fakes kronika_files kronika_faulty_files kronika_rocks_kv kronika_spdlog_log)
kronika_test(base_tls_test LAYER unit
  SOURCES ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc tls_context_test.cc tls_stream_test.cc
  DEPS kronika_fakes kronika_asio_loop)
if(KRONIKA_SANITIZE MATCHES address)
  kronika_test(frame_poison_test LAYER unit SOURCES poison_test.cc DEPS kronika_base)
endif()
