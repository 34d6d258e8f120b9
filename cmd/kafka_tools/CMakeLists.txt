# Kafka's command line tools by their own names; the program `kronika` has them.
kronika_sources(kronika_commands UNIT kafka_tools
  tool.cc tool_words.cc java_text.cc text_pattern.cc matching_topics.cc partition_list.cc topics.cc topics_describe.cc get_offsets.cc
  log_dirs.cc delete_records.cc leader_election.cc broker_api_versions.cc metadata_quorum.cc configs.cc reassign_partitions.cc
  reassign_plan.cc reassign_throttles.cc groups/consumer_groups.cc groups/consumer_groups_describe.cc groups/group_tools.cc
  groups/share_groups.cc groups/share_groups_describe.cc groups/group_reset.cc groups/offsets_csv.cc acls.cc configs_users.cc
  console/console.cc console/console_producer.cc console/line_format.cc console/console_consumer.cc console/console_reader.cc
  console/message_format.cc configs_quotas.cc console/console_share_consumer.cc console/console_output.cc reassign_log_dirs.cc)
