# What simulated clusters of cores are made of; the text scripts of the core use it, too.
kronika_library(kronika_sim_core
  SOURCES core_replica.cc
  DEPS kronika_raft_core)

add_executable(kronika-sim main.cc)
kronika_sources(kronika-sim seed_arguments.cc core.cc core_world.cc core_faults.cc core_phases.cc run_seeds.cc
  cluster.cc cluster_broker.cc cluster_check.cc cluster_client.cc cluster_copies.cc cluster_damage.cc cluster_disks.cc cluster_faults.cc
  cluster_group_oracle.cc cluster_groups.cc cluster_grower.cc cluster_growth.cc cluster_keyed.cc cluster_leaving.cc cluster_load.cc
  cluster_member.cc cluster_mover.cc cluster_oracle.cc cluster_producer.cc cluster_promises.cc cluster_reader.cc
  cluster_records.cc cluster_recycler.cc cluster_replace.cc cluster_schedules.cc cluster_stops.cc cluster_trimmer.cc cluster_wire.cc
  cluster_world.cc operator_advice.cc operator_commands.cc operator_directories.cc operator_end.cc operator_model.cc
  operator_namesake.cc operator_world.cc replica_levels.cc
  recovery_check.cc recovery_disasters.cc recovery_histories.cc recovery_oracle.cc recovery_steps.cc recovery_world.cc
  cluster_caller.cc consumer.cc consumer_classic.cc transaction_check.cc transaction_load.cc transaction_oracle.cc
  transaction_producer.cc transaction_readers.cc transaction_schedules.cc transaction_writer.cc)
target_link_libraries(kronika-sim PRIVATE kronika_sim_core kronika_broker_core kronika_raft_fakes kronika_fakes kronika_kafka_layouts)
kronika_precompile(kronika-sim library)
# A fifth of a seed's time is malloc's.
if(NOT KRONIKA_SANITIZE)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(kronika-sim PRIVATE PkgConfig::JEMALLOC)
endif()
if(NOT KRONIKA_TEST_BUILD)  # it is a test, and takes long to compile
  set_target_properties(kronika-sim PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
set_target_properties(kronika-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
