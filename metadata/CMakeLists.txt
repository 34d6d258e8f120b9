# metadata.proto's generated code; only the codecs include it.
kronika_protobuf(kronika_metadata_wire proto/metadata.proto)
target_compile_options(kronika_metadata_wire PRIVATE ${KRONIKA_COLD_FLAGS})

kronika_library(kronika_metadata DEPS kronika_raft kronika_metadata_wire)
kronika_sources(kronika_metadata UNIT metadata_image
  acl/acl.cc acl/acl_store.cc acl/caller.cc image/image.cc image/apply.cc image/delta.cc image/records.cc image/wish.cc
  image/format_version.cc image/directory_claim.cc image/losses.cc store/codec.cc store/codec_parts.cc store/stored_codec.cc
  store/access_codec.cc store/store.cc store/state_machine.cc store/install.cc image/apply_tenants.cc store/tenant_codec.cc
  image/apply_bucket.cc image/bucket.cc store/bucket_codec.cc image/apply_mirror.cc image/mirror_lookup.cc store/mirror_codec.cc
  image/link_events.cc image/migration.cc store/logged_image.cc acl/address_range.cc acl/unmatchable.cc)
kronika_sources(kronika_metadata
  configs/config_definition.cc configs/topic_configs.cc configs/topic_config_table.cc configs/broker_configs.cc configs/live_configs.cc
  configs/refused_configs.cc controller/placement.cc controller/topic_rules.cc controller/create_topics.cc controller/delete_topics.cc
  controller/hidden_topics.cc controller/candidates.cc controller/create_partitions.cc controller/brokers/broker_changes.cc controller/voters.cc
  controller/brokers/liveness.cc controller/raise_version.cc controller/moves.cc controller/alter_configs.cc
  controller/broker_states.cc controller/brokers/departures.cc controller/access_changes.cc identity/additions.cc identity/founding_access.cc
  identity/bootstrap.cc identity/identity.cc identity/identity_file.cc identity/life_book.cc identity/founding_advice.cc balance/commands.cc
  balance/even_bytes.cc balance/even_counts.cc balance/layout.cc balance/plan.cc balance/safety_goals.cc balance/schedule.cc
  balance/throttled_repairs.cc configs/group_configs.cc controller/alter_quotas.cc controller/group_config_planner.cc
  configs/broker_config_table.cc configs/coordinator_config_table.cc configs/share_settings.cc controller/tiering_rules.cc
  controller/mirrors/follow_topics.cc controller/mirrors/mirror_changes.cc configs/schemas_topic.cc configs/validation_settings.cc
  configs/protection.cc configs/topic_policy.cc controller/protection_rules.cc controller/policy_rules.cc
  configs/telemetry_subscription.cc controller/subscription_planner.cc controller/tokens/token_changes.cc controller/group_ids.cc
  controller/access/lockout.cc)
