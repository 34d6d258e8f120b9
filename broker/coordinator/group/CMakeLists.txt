# Group coordinators: the replicated map and the leader's state machine are pure; the rest gives them partitions.
kronika_sources(kronika_broker UNIT coordinators
  state/records.cc state/group_map.cc state/pending_offsets.cc state/assignor.cc state/consumer_stored.cc state/consumer_map.cc
  state/share_map.cc share_members.cc share_topics.cc share_group.cc coordinator.cc group.cc group_queue.cc offset_manager.cc
  classic_group.cc classic_join.cc state/consumer_draft.cc state/displaced_offsets.cc
  reconciling_group.cc consumer_jobs.cc consumer_group.cc consumer_members.cc consumer_migration.cc
  state/proposal_batch.cc topic_changes.cc offsets_partition.cc group_coordinator.cc report.cc mirrored_groups.cc)
kronika_sources(kronika_broker UNIT streams_groups
  state/streams_topology.cc state/streams_layout.cc state/streams_records.cc state/task_assignor.cc streams_group.cc)
