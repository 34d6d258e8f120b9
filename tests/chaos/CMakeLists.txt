# Tests with real processes and real faults. Each test_*.py starts a cluster of its own from build/release/kronika;
# *_test.py tests a tool of theirs and is of the layer unit.

# A test that measures time, or in which nobody may be elected, runs beside no heavy load. Those that mostly wait share the machine
# with each other, before all others begin; those that bring a load have it for themselves.
set(quiet_tests coordinator in_sync leaders pause rolling shards slow_sync stuck_sync)
set(serial_tests bystander kill many_partitions many_producers start compaction_at_scale power_cut_at_scale power_cut_busy_at_scale)
list(TRANSFORM quiet_tests PREPEND chaos_)
if(KRONIKA_TEST_BUILD)
  add_test(NAME chaos_fault_proxy_test COMMAND ${KRONIKA_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/fault_proxy_test.py)
  set_tests_properties(chaos_fault_proxy_test PROPERTIES LABELS unit)

  set(sweep ${KRONIKA_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/disks/sweep/sweep.py)
  add_test(NAME chaos_disk_sweep COMMAND ${sweep})
  set_tests_properties(chaos_disk_sweep PROPERTIES LABELS chaos DEPENDS "${quiet_tests}" PROCESSORS 2 COST 200)
  add_test(NAME chaos_disk_sweep_at_scale COMMAND ${sweep} * --jobs 16)
  set_tests_properties(chaos_disk_sweep_at_scale PROPERTIES LABELS "chaos;long" RUN_SERIAL ON)

  pkg_check_modules(RDKAFKA IMPORTED_TARGET rdkafka)
  if(RDKAFKA_FOUND)
    add_executable(chaos_load load.cc)
    add_dependencies(cluster_programs chaos_load)
    target_link_libraries(chaos_load PRIVATE kronika_flags PkgConfig::RDKAFKA)
    file(GLOB scripts CONFIGURE_DEPENDS test_*.py */test_*.py)
    foreach(script ${scripts})
      get_filename_component(name ${script} NAME_WE)
      string(REPLACE test_ "" name ${name})
      if(name IN_LIST serial_tests)
        set(serial ON)
      else()
        set(serial OFF)
      endif()
      string(PREPEND name chaos_)
      add_test(NAME ${name} COMMAND ${KRONIKA_PYTHON} ${script})
      set_tests_properties(${name} PROPERTIES LABELS chaos RUN_SERIAL ${serial})
      if(NOT name IN_LIST quiet_tests)
        set_tests_properties(${name} PROPERTIES DEPENDS "${quiet_tests}")
      endif()
      if(name MATCHES "_at_scale$")
        set_tests_properties(${name} PROPERTIES LABELS "chaos;long")
      elseif(serial OR name IN_LIST quiet_tests)
        set_tests_properties(${name} PROPERTIES LABELS "chaos;timed")  # never beside a build
      endif()
    endforeach()
    foreach(script chaos/test_upgrade clients/mirror/test_mirror_upgrade clients/memory/test_start_memory)
      string(REGEX REPLACE ".*/test_" from_earlier_ name ${script})
      add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/tests/earlier_release.sh ${KRONIKA_PYTHON} ${CMAKE_SOURCE_DIR}/tests/${script}.py)
      set_tests_properties(${name} PROPERTIES LABELS "upgrade;long" SKIP_RETURN_CODE 77)
    endforeach()
    # The long ones begin first.
    set_tests_properties(chaos_recover chaos_short_disk chaos_identity chaos_power_cut chaos_scrub chaos_released chaos_catch_up
      chaos_bad_start PROPERTIES COST 200)
    set_tests_properties(chaos_damage chaos_absence chaos_compaction chaos_balance chaos_alerts chaos_grpc chaos_descriptors
      chaos_secure_move chaos_peer_tls chaos_tiered_reads PROPERTIES COST 100)
    # Its copy must outrun a fixed load, which over gRPC with TLS takes most of two cores.
    set_tests_properties(chaos_catch_up PROPERTIES PROCESSORS 3)
    set_tests_properties(chaos_soak PROPERTIES COST 1500 TIMEOUT 3600)
  endif()
endif()
