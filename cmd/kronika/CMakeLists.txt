# The program `kronika`, at the top of the build folder.
find_package(CLI11 REQUIRED)

set(build_info ${CMAKE_CURRENT_BINARY_DIR}/build_info.cc)
add_custom_target(kronika_build_info BYPRODUCTS ${build_info}
  COMMAND ${CMAKE_COMMAND} -DSOURCE_DIR=${CMAKE_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${build_info}
          -P ${CMAKE_SOURCE_DIR}/cmd/cli/build_info.cmake
  COMMENT "build info")
add_library(kronika_version STATIC ${build_info})
add_dependencies(kronika_version kronika_build_info)
target_link_libraries(kronika_version PRIVATE kronika_flags)

# The commands that set up a broker.
kronika_sources(kronika_cmd
  admin/admin_api.cc admin/admin_port.cc cluster/broker_target.cc cluster/config.cc cluster/first_administrator.cc cluster/format.cc
  cluster/add_data_dir.cc cluster/founding.cc aliases.cc completion.cc completion_names.cc default_address.cc man_pages.cc)
kronika_sources(kronika_commands UNIT client_commands
  topic/config_edits.cc topic/format_string.cc topic/partition.cc topic/record_printer.cc topic/topic.cc topic/topic_change.cc
  topic/topic_consume.cc topic/topic_consume_group.cc topic/topic_consume_share.cc topic/topic_describe.cc topic/topic_records.cc
  topic/topic_trim.cc group/group.cc group/group_offsets.cc group/group_report.cc group/txn.cc tools/bench.cc tools/verify.cc
  tools/verify_queue.cc tools/verify_transactions.cc group/group_config.cc group/group_replay.cc topic/input_record.cc
  topic/topic_create.cc topic/topic_delete.cc topic/produce_progress.cc)
kronika_sources(kronika_commands
  cluster/broker.cc cluster/broker_leave.cc cluster/broker_members.cc cluster/cluster.cc cluster/cluster_balance.cc
  cluster/cluster_check.cc cluster/cluster_hold.cc cluster/cluster_recover.cc cluster/cluster_upgrade.cc cluster/held_comparison.cc
  cluster/live_config.cc cluster/recovery_report.cc cluster/survivor_ports.cc security/acl.cc security/acl_choice.cc security/cert.cc
  security/cert_authority.cc security/cert_folder.cc security/rights.cc security/user.cc tools/backup.cc tools/child_process.cc
  tools/copy_report.cc tools/dev.cc tools/dev_folder.cc tools/dump.cc tools/journal_batches.cc cluster/broker_can_stop.cc
  tools/kubernetes.cc tools/migrate.cc security/quota.cc storage/storage_owner.cc tools/bucket_restore.cc storage/bucket_arguments.cc
  storage/storage_check.cc storage/storage_report.cc cluster/problem_summary.cc commands.cc links.cc profile_commands.cc version.cc)
kronika_sources(kronika_commands security/acl_explain.cc security/user_group.cc)
kronika_sources(kronika_commands
  image/access.cc image/earlier_volume.cc image/entrypoint.cc image/jaas_file.cc image/layout.cc image/settings.cc image/stores.cc image/translation.cc
  image/volume.cc image/initial_topics.cc image/voter_advice.cc image/zookeeper_claim.cc
  image/dedicated_controllers.cc image/derived_voters.cc image/start_log.cc)
# Only the headers are needed: the library is loaded on first use. They declare global names such as Id and Stat.
find_path(ZOOKEEPER_INCLUDE_DIR zookeeper/zookeeper.h REQUIRED)
kronika_sources(kronika_commands UNIT zookeeper image/zookeeper_session.cc)
kronika_sources(kronika_commands
  mirror/cutover.cc mirror/doubtful_transactions.cc
  mirror/invocation.cc mirror/link_commands.cc mirror/mirror_admin.cc mirror/mirror_commands.cc mirror/report_view.cc
  mirror/reversal.cc mirror/reversal_plan.cc mirror/switch.cc mirror/switch_cancel.cc mirror/switch_plan.cc mirror/switch_source.cc mirror/verification.cc)
kronika_sources(kronika_commands clients/client_list.cc clients/subscriptions.cc)
kronika_sources(kronika_commands UNIT dir_commands disks/dir_list.cc disks/empty_dir.cc disks/emptying_plan.cc)
kronika_sources(kronika_commands UNIT schema_commands
  schema/schema_change.cc schema/schema_commands.cc schema/schema_read.cc schema/schema_settings.cc topic/record_schemas.cc)

add_executable(kronika main.cc)
target_compile_options(kronika PRIVATE ${KRONIKA_COLD_FLAGS})
kronika_precompile(kronika library)
kronika_link_hot_first(kronika)
target_link_libraries(kronika PRIVATE kronika_crash_trace)
if(KRONIKA_DAEMON_ONLY)
  target_sources(kronika PRIVATE ${CMAKE_SOURCE_DIR}/tests/support/cpp/daemon_commands.cc)
  target_link_libraries(kronika PRIVATE kronika_cmd CLI11::CLI11)
else()
  target_link_libraries(kronika PRIVATE kronika_commands CLI11::CLI11)
endif()
set_target_properties(kronika PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
if(KRONIKA_JEMALLOC)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(kronika PRIVATE PkgConfig::JEMALLOC)
endif()
if(KRONIKA_TEST_BUILD)
  # KRONIKA_PLANTED names a planted bug, for tests of whole processes.
  target_sources(kronika PRIVATE ${CMAKE_SOURCE_DIR}/tests/support/cpp/planted_environment.cc)
endif()
