# What simulated clusters of cores are made of; the text scripts of the core use it, too.
kronika_library(kronika_sim_core
  SOURCES core/core_replica.cc
  DEPS kronika_raft_core)

add_executable(kronika-sim main.cc)
kronika_sources(kronika-sim
  brokers/cluster_broker.cc brokers/cluster_wire.cc brokers/replica_levels.cc clients/cluster_caller.cc clients/cluster_client.cc
  clients/cluster_groups.cc clients/cluster_grower.cc clients/cluster_keyed.cc clients/cluster_load.cc clients/cluster_member.cc
  clients/cluster_mover.cc clients/cluster_producer.cc clients/cluster_reader.cc clients/cluster_recycler.cc clients/cluster_trimmer.cc
  clients/consumer.cc clients/consumer_classic.cc clients/transaction_load.cc clients/transaction_producer.cc clients/transaction_readers.cc
  clients/transaction_writer.cc cluster/cluster_balance.cc cluster/cluster_check.cc cluster/cluster_copies.cc cluster/cluster_damage.cc
  cluster/cluster_disks.cc cluster/cluster_faults.cc cluster/cluster_growth.cc cluster/cluster_leaving.cc cluster/cluster_replace.cc
  cluster/cluster_schedules.cc cluster/cluster_stops.cc cluster/cluster_world.cc cluster/fault_schedule.cc cluster/queue_check.cc
  cluster/queue_schedules.cc cluster/sim_cluster.cc cluster/transaction_check.cc cluster/transaction_schedules.cc core/core_faults.cc
  core/core_group.cc core/core_world.cc operator/operator_advice.cc operator/operator_cluster.cc operator/operator_commands.cc
  operator/operator_directories.cc operator/operator_end.cc operator/operator_load.cc operator/operator_model.cc
  operator/operator_namesake.cc operator/operator_world.cc oracles/cluster_group_oracle.cc oracles/cluster_oracle.cc
  oracles/cluster_promises.cc oracles/cluster_records.cc oracles/recovery_oracle.cc oracles/transaction_oracle.cc queues/queue_load.cc
  queues/queue_operator.cc queues/queue_oracle.cc queues/share_consumer.cc queues/share_session.cc recovery/recovery_check.cc
  recovery/recovery_cluster.cc recovery/recovery_disasters.cc recovery/recovery_histories.cc recovery/recovery_steps.cc
  recovery/recovery_world.cc seeds/run_seeds.cc seeds/seed_arguments.cc
  brokers/sim_bucket.cc clients/cluster_seeker.cc cluster/tier_check.cc cluster/tier_faults.cc cluster/tier_outage.cc oracles/bucket_oracle.cc
  cluster/scenario.cc mixed/audited_load.cc mixed/audited_queue.cc mixed/bucket_faults.cc mixed/config_changes.cc mixed/deletion_check.cc
  mixed/features.cc mixed/full_restarts.cc mixed/health_check.cc mixed/host_faults.cc mixed/ledger.cc mixed/mixed_cluster.cc
  mixed/mixed_world.cc)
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

# The short form of the simulated seeds, and the proof that they and the scripts can fail; docs/internals/testing.md has the long
# forms.
if(KRONIKA_TEST_BUILD)
  add_test(NAME sim_core_seeds COMMAND kronika-sim core --seeds 1..300)
  add_test(NAME sim_core_planted
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_core.sh ${CMAKE_BINARY_DIR} 1000)
  add_test(NAME sim_core_repeatable
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} core 1 40)
  add_test(NAME sim_cluster_seeds COMMAND kronika-sim cluster --seeds 1..20)
  add_test(NAME sim_cluster_planted
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_cluster.sh ${CMAKE_BINARY_DIR} 120)
  add_test(NAME sim_cluster_repeatable
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} cluster 1 2)
  add_test(NAME sim_transactions_seeds COMMAND kronika-sim transactions --seeds 1..18)
  add_test(NAME sim_transactions_planted
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_transactions.sh ${CMAKE_BINARY_DIR} 60)
  add_test(NAME sim_transactions_repeatable
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} transactions 1 2)
  add_test(NAME sim_queues_seeds COMMAND kronika-sim queues --seeds 8..9)
  add_test(NAME sim_queues_planted COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_queues.sh ${CMAKE_BINARY_DIR} 90)
  add_test(NAME sim_tiering_seeds COMMAND kronika-sim tiering --seeds 1..5)
  add_test(NAME sim_tiering_planted COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_tiering.sh ${CMAKE_BINARY_DIR} 90)
  add_test(NAME sim_balance_seeds COMMAND kronika-sim balance --seeds 1..3)
  add_test(NAME sim_balance_planted COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_balance.sh ${CMAKE_BINARY_DIR} 20)
  # Compaction by lagging metadata; older disks beside a newer bucket; dead letters by lagging metadata.
  foreach(seed 6 9 30)
    add_test(NAME sim_mixed_seed_${seed} COMMAND kronika-sim mixed --seed ${seed})
    set_tests_properties(sim_mixed_seed_${seed} PROPERTIES LABELS sim)
  endforeach()
  add_test(NAME sim_operator_seeds COMMAND kronika-sim operator --seeds 1..100)
  # Each planted bug is looked for from the seed on that found it last.
  foreach(planted any-of-two-let-in=76 drained-brokers-count=119 gone-broker-let-in=5 living-broker-replaced=27
      metadata-identity-reused=1 offline-partitions-not-counted=86 stranger-let-in=5)
    string(REPLACE "=" ";" planted ${planted})
    list(GET planted 0 bug)
    list(GET planted 1 first)
    math(EXPR last "${first} + 200")
    add_test(NAME sim_operator_${bug} COMMAND kronika-sim operator --seeds ${first}..${last} --bug ${bug})
    set_tests_properties(sim_operator_${bug} PROPERTIES PASS_REGULAR_EXPRESSION "found by seed" LABELS sim)
  endforeach()
  add_test(NAME sim_recovery_seeds COMMAND kronika-sim recovery --seeds 1..100)
  add_test(NAME sim_recovery_repeatable
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} recovery 1 4)
  foreach(bug admitted-copies-unread generations-mix held-peer-forgotten hold-forgotten install-of-any-history old-members-go-on
      survivors-never-doubted term-identity-unread terms-not-kept)
    add_test(NAME sim_recovery_${bug} COMMAND kronika-sim recovery --seeds 1..200 --bug ${bug})
    set_tests_properties(sim_recovery_${bug} PROPERTIES PASS_REGULAR_EXPRESSION "found by seed" LABELS sim)
  endforeach()
  add_test(NAME sim_recovery_seeds_long COMMAND kronika-sim recovery --seeds 1..3000)
  add_test(NAME sim_cluster_seeds_long COMMAND kronika-sim cluster --seeds 1..1000)
  add_test(NAME sim_balance_seeds_long COMMAND kronika-sim balance --seeds 1..200)
  add_test(NAME sim_core_seeds_long COMMAND kronika-sim core --seeds 1..20000)
  add_test(NAME sim_transactions_seeds_long COMMAND kronika-sim transactions --seeds 1..1000)
  add_test(NAME sim_queues_seeds_long COMMAND kronika-sim queues --seeds 1..1000)
  add_test(NAME sim_queues_repeatable COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} queues 1 4)
  add_test(NAME sim_tiering_seeds_long COMMAND kronika-sim tiering --seeds 1..1000)
  add_test(NAME sim_tiering_repeatable COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR} tiering 1 4)
  add_test(NAME sim_mixed_seeds_long COMMAND kronika-sim mixed --seeds 1..500)
  add_test(NAME sim_operator_seeds_long COMMAND kronika-sim operator --seeds 1..1000)
  set_tests_properties(sim_recovery_seeds_long sim_core_seeds_long sim_cluster_seeds_long sim_transactions_seeds_long
    sim_queues_seeds_long sim_queues_repeatable sim_tiering_seeds_long sim_tiering_repeatable sim_operator_seeds_long
    sim_balance_seeds_long sim_mixed_seeds_long PROPERTIES
    LABELS "sim;long" WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim_core_seeds sim_core_planted sim_core_repeatable sim_cluster_seeds
    sim_recovery_seeds sim_recovery_repeatable sim_operator_seeds sim_cluster_planted sim_cluster_repeatable
    sim_transactions_seeds sim_transactions_planted sim_transactions_repeatable sim_balance_seeds sim_balance_planted
    sim_queues_seeds sim_queues_planted sim_tiering_seeds sim_tiering_planted PROPERTIES
    LABELS sim WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endif()

# The same seeds where a sanitizer looks on; a layer of the long form.
if(KRONIKA_TEST_BUILD AND KRONIKA_SANITIZE)
  add_test(NAME sim_sanitized_cluster COMMAND kronika-sim cluster --seeds 1..200)
  add_test(NAME sim_sanitized_core COMMAND kronika-sim core --seeds 1..300)
  add_test(NAME sim_sanitized_transactions COMMAND kronika-sim transactions --seeds 1..40)
  add_test(NAME sim_sanitized_queues COMMAND kronika-sim queues --seeds 1..40)
  add_test(NAME sim_sanitized_tiering COMMAND kronika-sim tiering --seeds 1..40)
  add_test(NAME sim_sanitized_recovery COMMAND kronika-sim recovery --seeds 1..200)
  set_tests_properties(sim_sanitized_recovery sim_sanitized_cluster sim_sanitized_core sim_sanitized_transactions
    sim_sanitized_queues sim_sanitized_tiering PROPERTIES LABELS sim_sanitized
    ENVIRONMENT "UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1")
endif()
