kronika_test(unit_base
  loop_contract_test.cc files_contract_test.cc fake_disk_test.cc kv_contract_test.cc descriptors_test.cc store_errors_test.cc
  faulty_files_test.cc spdlog_log_test.cc queue_test.cc socket_stream_test.cc values_test.cc utf8_test.cc re2_syntax_test.cc
  call_batcher_test.cc group_sync_test.cc fake_sync_groups_test.cc disk_monitor_test.cc shared_bytes_test.cc shared_limit_test.cc
  turn_meter_test.cc scope_test.cc timer_heap_test.cc disk_pacer_test.cc space_reclaimer_test.cc tls_context_test.cc tls_stream_test.cc
  token_bucket_test.cc mailbox_test.cc worker_pool_test.cc)
if(KRONIKA_SANITIZE MATCHES address)
  kronika_test(unit_base SANITIZED poison_test.cc)
else()
  kronika_editor_sources(poison_test.cc)
endif()
if(NOT KRONIKA_SANITIZE)  # A sanitizer reports crashes itself.
  kronika_test(unit_base crash_trace_test.cc)
endif()
