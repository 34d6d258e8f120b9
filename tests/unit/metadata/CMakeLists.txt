kronika_test(unit_metadata
  directory_claim_test.cc apply_test.cc codec_test.cc configs_test.cc topics_test.cc brokers_test.cc voters_test.cc additions_test.cc
  state_machine_test.cc identity_test.cc founding_advice_test.cc wish_test.cc format_version_test.cc moves_test.cc alter_configs_test.cc
  broker_states_test.cc departures_test.cc acl_store_test.cc access_test.cc hidden_topics_test.cc balance_test.cc
  bootstrap_test.cc tenants_test.cc tiering_test.cc mirror_changes_test.cc mirror_acl_changes_test.cc mirror_filter_test.cc schemas_topic_test.cc
  subscriptions_test.cc delegation_tokens_test.cc group_ids_test.cc guard_rails_test.cc)
kronika_test(property_test properties_test.cc balance_properties_test.cc)
