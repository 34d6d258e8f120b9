# Real clients against real brokers. Each test_*.py starts a cluster of its own from build/release/kronika.
if(KRONIKA_TEST_BUILD)
  file(GLOB scripts CONFIGURE_DEPENDS test_*.py */test_*.py)
  foreach(script ${scripts})
    get_filename_component(name ${script} NAME_WE)
    string(REPLACE test_ clients_ name ${name})
    add_test(NAME ${name} COMMAND ${KRONIKA_PYTHON} ${script})
    set_tests_properties(${name} PROPERTIES LABELS clients)
  endforeach()
  # Several tests run at a time; the long ones begin first.
  set_tests_properties(clients_manual clients_matrix clients_console clients_console_changes clients_image PROPERTIES COST 300)
  set_tests_properties(clients_command_line clients_every_key clients_import_export clients_tool_output clients_command_config
    clients_rights_matrix clients_drills PROPERTIES COST 200)
  set_tests_properties(clients_undelete clients_backup clients_admin_clients clients_large_messages clients_reassignments
    clients_login_strain clients_admin_bodies clients_quotas clients_mirror_maker clients_restore clients_owner PROPERTIES COST 100)

  pkg_check_modules(RDKAFKA IMPORTED_TARGET rdkafka)
  if(RDKAFKA_FOUND)
    foreach(test librdkafka_test rdkafka_groups_test)
      add_executable(${test} ${test}.cc)
      add_dependencies(cluster_programs ${test})
      target_compile_options(${test} PRIVATE "$<$<BOOL:${KRONIKA_FAST_COMPILE}>:-O0;-g0>")
      target_link_libraries(${test} PRIVATE kronika_flags PkgConfig::RDKAFKA GTest::gtest GTest::gtest_main)
      add_test(NAME ${test} COMMAND ${KRONIKA_PYTHON} ${CMAKE_SOURCE_DIR}/tests/support/with_cluster.py
               --set "broker_defaults={group.initial.rebalance.delay.ms: 200}" $<TARGET_FILE:${test}>)
      set_tests_properties(${test} PROPERTIES LABELS clients SKIP_RETURN_CODE 77)
    endforeach()

    add_executable(drive_librdkafka matrix/librdkafka/driver.cc)
    add_dependencies(cluster_programs drive_librdkafka)
    target_link_libraries(drive_librdkafka PRIVATE kronika_flags PkgConfig::RDKAFKA)
    set_target_properties(drive_librdkafka PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/matrix)
  endif()
endif()
