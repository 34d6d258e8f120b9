if(KRONIKA_TEST_BUILD)
  find_package(rapidcheck REQUIRED)
  add_custom_target(test_programs)
  kronika_test_program(unit_base LAYER unit DEPS kronika_fakes kronika_rocks_kv kronika_spdlog_log kronika_crash_trace)
  kronika_test_program(unit_proto LAYER unit DEPS kronika_kafka_layouts kronika_kmsgc)
  kronika_test_program(unit_wal LAYER unit SHARDS 2 DEPS kronika_fakes kronika_wal)
  kronika_test_program(unit_raft LAYER unit DEPS kronika_fakes kronika_raft)
  kronika_test_program(unit_metadata LAYER unit SHARDS 2 DEPS kronika_fakes kronika_config)
  kronika_test_program(unit_broker LAYER unit SHARDS 3 DEPS kronika_fakes kronika_broker kronika_example_wire)
  kronika_test_program(unit_cmd LAYER unit DEPS kronika_fakes kronika_commands)
  kronika_test_program(script_test LAYER script DEPS kronika_fakes kronika_broker)
  kronika_test_program(property_test LAYER property DEPS kronika_fakes kronika_broker kronika_kafka_layouts rapidcheck)
  # Apart from unit_raft: gRPC brings compile flags of its own, and threads, beside which a death test must not fork.
  kronika_test_program(unit_peers LAYER unit DEPS kronika_grpc_streams)
  set_target_properties(unit_peers PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  if(KRONIKA_FUZZ)
    kronika_test_program(sanitized_test LAYER sanitized SHARDS 2 DEPS kronika_fakes kronika_kafka_layouts kronika_kmsgc kronika_schema
      rapidcheck)
  endif()

  if(NOT KRONIKA_UNITS)
    add_library(editor_only OBJECT EXCLUDE_FROM_ALL)
    target_compile_definitions(editor_only PRIVATE HANDLE_ALL=1)  # without which unhandled_api.cc fails to compile, on purpose
    kronika_editor_sources(mutation/switch.cc support/cpp/daemon_commands.cc unit/proto/unhandled_api.cc DEPS kronika_cmd GTest::gtest)
  endif()

  # What the tests with real brokers run of this tree. They start as soon as these are built.
  add_custom_target(cluster_programs)
  add_dependencies(cluster_programs kronika unit_base)
endif()

# Every folder below that has a CMakeLists.txt is a part of the test suite; see docs/internals/testing.md for the layers.
file(GLOB_RECURSE parts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(part ${parts})
  get_filename_component(folder ${part} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
