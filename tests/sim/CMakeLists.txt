# What simulated clusters of cores are made of; the text scripts of the core use it, too.
kronika_sources(kronika_fakes core/core_replica.cc)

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
  brokers/surveys.cc cluster/shard_faults.cc cluster/shard_topic_faults.cc
  brokers/sim_bucket.cc clients/cluster_seeker.cc cluster/tier_check.cc cluster/tier_faults.cc cluster/tier_outage.cc oracles/bucket_oracle.cc
  cluster/scenario.cc mixed/audited_load.cc mixed/audited_queue.cc mixed/bucket_faults.cc mixed/config_changes.cc mixed/deletion_check.cc
  mixed/features.cc mixed/full_restarts.cc mixed/health_check.cc mixed/host_faults.cc mixed/ledger.cc mixed/mixed_cluster.cc
  mixed/conditional_writers.cc mixed/streams_application.cc mixed/telemetry_clients.cc mixed/token_owner.cc mixed/switch_operator.cc
  mixed/mixed_world.cc mixed/audited_mirror.cc mixed/mirror_operator.cc mixed/mirror_reversal.cc mixed/disk_faults.cc
  brokers/cluster_broker_disks.cc brokers/further_disks.cc mixed/several_disks.cc mixed/careless_operator.cc
  source/copy_oracle.cc source/source_cluster.cc source/source_log.cc bystander/bystander.cc bystander/bystander_world.cc)
target_link_libraries(kronika-sim PRIVATE kronika_fakes kronika_broker kronika_kafka_layouts)
kronika_link_hot_first(kronika-sim)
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

function(kronika_sim_test name labels)
  add_test(NAME sim_${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim_${name} PROPERTIES LABELS "${labels}")
endfunction()

# A world's seeds in the short and the long form, and the hunt for its planted bugs, which gives up after the seed `last_hunted`.
function(kronika_sim_world world short long last_hunted)
  kronika_sim_test(${world}_seeds sim kronika-sim ${world} --seeds ${short})
  kronika_sim_test(${world}_seeds_long "sim;long" kronika-sim ${world} --seeds ${long})
  kronika_sim_test(${world}_planted sim ${CMAKE_CURRENT_SOURCE_DIR}/hunt.sh ${CMAKE_BINARY_DIR} ${world} ${last_hunted})
endfunction()

if(KRONIKA_TEST_BUILD)
  kronika_sim_world(core 1..300 1..20000 1000)
  kronika_sim_test(core_seed_7707 sim kronika-sim core --seed 7707)  # a paused leader becomes the only voter
  kronika_sim_world(cluster 3..5 1..1000 120)  # sim_cluster_repeatable runs the seeds 1 and 2
  kronika_sim_world(transactions 3..8 1..1000 60)  # likewise
  kronika_sim_world(queues 8..9 1..1000 90)
  kronika_sim_test(queues_seed_337 sim kronika-sim queues --seed 337)  # one partition has records before another has its start
  kronika_sim_world(tiering 1..5 1..1000 90)
  kronika_sim_world(balance 1..1 1..200 20)
  kronika_sim_world(bystander 1..10 1..300 30)
  kronika_sim_world(operator 1..100 1..1000 400)
  kronika_sim_world(recovery 1..40 1..3000 200)
  # Compaction by lagging metadata; older disks beside a newer bucket; dead letters by lagging metadata; a mirror; conditional appends;
  # a streams group; all faults of a failing disk; a journal that fills behind a hanging segment; a successor whose disk hung earlier;
  # moves between several disks; a protected topic through an upgrade, older disks and a recovery.
  foreach(seed 6 9 30 27 7 16 41 32 50 5 28)
    kronika_sim_test(mixed_seed_${seed} sim kronika-sim mixed --seed ${seed})
  endforeach()
  kronika_sim_test(mixed_seeds_long "sim;long" kronika-sim mixed --seeds 1..500)
  kronika_sim_test(mixed_planted sim ${CMAKE_CURRENT_SOURCE_DIR}/hunt.sh ${CMAKE_BINARY_DIR} mixed 60)

  set(repeatable ${CMAKE_CURRENT_SOURCE_DIR}/repeatable.sh ${CMAKE_BINARY_DIR})
  kronika_sim_test(core_repeatable sim ${repeatable} core 1 40)
  kronika_sim_test(cluster_repeatable sim ${repeatable} cluster 1 2)
  kronika_sim_test(transactions_repeatable sim ${repeatable} transactions 1 2)
  kronika_sim_test(recovery_repeatable sim ${repeatable} recovery 1 4)
  kronika_sim_test(queues_repeatable "sim;long" ${repeatable} queues 1 4)
  kronika_sim_test(tiering_repeatable "sim;long" ${repeatable} tiering 1 4)
endif()

# The same seeds where a sanitizer looks on; a layer of the long form.
if(KRONIKA_TEST_BUILD AND KRONIKA_SANITIZE)
  add_test(NAME sim_sanitized_cluster COMMAND kronika-sim cluster --seeds 1..200)
  add_test(NAME sim_sanitized_core COMMAND kronika-sim core --seeds 1..300)
  add_test(NAME sim_sanitized_transactions COMMAND kronika-sim transactions --seeds 1..40)
  add_test(NAME sim_sanitized_queues COMMAND kronika-sim queues --seeds 1..40)
  add_test(NAME sim_sanitized_tiering COMMAND kronika-sim tiering --seeds 1..40)
  add_test(NAME sim_sanitized_recovery COMMAND kronika-sim recovery --seeds 1..200)
  add_test(NAME sim_sanitized_mixed COMMAND kronika-sim mixed --seeds 1..20)
  set_tests_properties(sim_sanitized_mixed sim_sanitized_recovery sim_sanitized_cluster sim_sanitized_core sim_sanitized_transactions
    sim_sanitized_queues sim_sanitized_tiering PROPERTIES LABELS sim_sanitized
    ENVIRONMENT "UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1")
endif()
