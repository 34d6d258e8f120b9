# The program `kronika`, at the top of the build folder.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(yaml-cpp REQUIRED)
pkg_check_modules(ABSL_STRINGS REQUIRED IMPORTED_TARGET absl_strings)

set(build_info ${CMAKE_CURRENT_BINARY_DIR}/build_info.cc)
add_custom_target(kronika_build_info BYPRODUCTS ${build_info}
  COMMAND ${CMAKE_COMMAND} -DSOURCE_DIR=${CMAKE_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${build_info}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/build_info.cmake
  COMMENT "build info")

# What commands share: reading arguments, printing results.
kronika_library(kronika_command_line SOURCES arguments.cc output.cc client_arguments.cc health.cc time_text.cc wait_notice.cc
  descriptors.cc yaml_text.cc progress.cc small_files.cc client_properties.cc jaas.cc printable.cc
  DEPS kronika_client)
target_link_libraries(kronika_command_line PRIVATE kronika_config PkgConfig::ABSL_STRINGS yaml-cpp fmt::fmt)
kronika_library(kronika_profiles SOURCES profiles.cc DEPS kronika_command_line kronika_config fmt::fmt)
# The commands that speak to a cluster as clients do, or read what it left on disk.
kronika_library(kronika_client_commands
  SOURCES topic.cc topic_change.cc config_edits.cc live_config.cc topic_trim.cc topic_records.cc topic_consume.cc topic_consume_group.cc record_printer.cc format_string.cc interrupt.cc
  admin_port.cc founding.cc input_lines.cc topic_describe.cc name_filter.cc watch.cc offsets_deletion.cc
  group.cc group_offsets.cc group_report.cc broker.cc broker_target.cc broker_members.cc partition.cc cluster.cc cluster_upgrade.cc health_view.cc verify.cc bench.cc dump.cc journal_batches.cc broker_leave.cc
  user.cc password_input.cc acl.cc acl_choice.cc acl_words.cc question.cc lockout_question.cc rights.cc txn.cc verify_transactions.cc
  backup.cc copy_report.cc cluster_recover.cc recovery_report.cc survivor_ports.cc cluster_check.cc held_comparison.cc
  DEPS kronika_scrub_messages kronika_backup kronika_lockout kronika_recovery_plan kronika_command_line kronika_metadata kronika_verify kronika_journal kronika_partition_log
       kronika_asio_loop kronika_rocks_kv fmt::fmt)

# Without RE2's compile flags: -pthread does not go with the precompiled header.
pkg_check_modules(RE2 REQUIRED re2)
target_link_libraries(kronika_client_commands PRIVATE PkgConfig::ABSL_STRINGS ${RE2_LINK_LIBRARIES})

add_executable(kronika main.cc ${build_info})
kronika_sources(kronika
  commands.cc node_file.cc peer_addresses.cc peer_security.cc signals.cc
  cluster_hold.cc cert.cc cert_authority.cc cert_folder.cc
  dev.cc dev_folder.cc child_process.cc profile_commands.cc completion.cc
  admin_service.cc daemon.cc data_directory.cc folder_owner.cc format.cc first_administrator.cc start.cc config.cc version.cc links.cc)
kronika_precompile(kronika library)
add_dependencies(kronika kronika_build_info)
target_link_libraries(kronika PRIVATE kronika_flags kronika_client_commands kronika_kafka_tools kronika_config kronika_broker
  kronika_asio_loop kronika_files kronika_rocks_kv kronika_peer_transport
  kronika_profiles kronika_spdlog_log CLI11::CLI11 fmt::fmt)
set_target_properties(kronika PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
if(KRONIKA_JEMALLOC)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(kronika PRIVATE PkgConfig::JEMALLOC)
endif()
if(KRONIKA_TEST_BUILD)
  target_link_libraries(kronika PRIVATE kronika_faulty_files)
  # KRONIKA_PLANTED names a planted bug, for tests of whole processes.
  target_sources(kronika PRIVATE ${CMAKE_SOURCE_DIR}/tests/support/planted_environment.cc)
endif()
