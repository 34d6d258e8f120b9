# Group coordinators: the replicated map and the leader's state machine are pure; the rest gives them partitions.
kronika_library(kronika_group_state
  SOURCES state/records.cc state/group_map.cc state/pending_offsets.cc state/assignor.cc state/consumer_stored.cc state/consumer_map.cc
    state/share_map.cc share_members.cc share_topics.cc share_group.cc
    coordinator.cc group.cc group_queue.cc offset_manager.cc classic_group.cc classic_join.cc consumer_draft.cc consumer_jobs.cc
    consumer_group.cc consumer_members.cc consumer_migration.cc proposal_batch.cc topic_changes.cc
  DEPS kronika_base kronika_broker_types kronika_kafka_proto kronika_metadata kronika_record_batch)
# Without RE2's compile flags: -pthread does not go with the precompiled header.
pkg_check_modules(RE2 REQUIRED re2)
target_link_libraries(kronika_group_state PRIVATE ${RE2_LINK_LIBRARIES})
kronika_library(kronika_group
  SOURCES offsets_partition.cc group_coordinator.cc report.cc
  DEPS kronika_leadership kronika_broker_model kronika_group_state kronika_broker_partition kronika_record_batch kronika_metadata)
