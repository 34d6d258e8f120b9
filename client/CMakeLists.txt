# The Kafka client behind the command line: blocking, our own codecs, nothing of the broker.
kronika_library(kronika_client DEPS kronika_kafka_proto kronika_metadata kronika_schema)
kronika_sources(kronika_client
  coordinator.cc consumer_groups.cc assignors.cc assignor_codec.cc group_member.cc fetcher.cc producer.cc partitioner.cc crew.cc
  histogram.cc replica_survey.cc transactions.cc hanging.cc paused_commits.cc
  transactional_producer.cc admin/admin.cc admin/configs.cc admin/features.cc
  admin/moves.cc admin/topic_changes.cc admin/trim.cc admin/access.cc net/clock.cc net/socket.cc net/connection.cc net/cluster.cc
  net/connection_security.cc net/tls_client.cc net/key_store.cc net/sasl.cc admin/quotas.cc share_groups.cc share/share_member.cc
  share/share_session.cc share/dead_letter_replay.cc share/share_consumer.cc net/token_endpoint.cc admin/clients.cc streams_groups.cc)
kronika_sources(kronika_client admin/data_dirs.cc reset/offset_planner.cc reset/offset_reset.cc share/replay_plan.cc topic_choice.cc)
# Judges ACLs as brokers do, and so needs their code.
kronika_sources(kronika_client admin/lockout.cc)
# Beast's headers are slow, so the file is a unit of its own.
kronika_sources(kronika_client UNIT http_response net/http_response.cc)
# The client of schema registries.
kronika_sources(kronika_client UNIT registry_client registry/registry_client.cc registry/registry_transport.cc registry/schema_cache.cc
  registry/registry_changes.cc registry/schema_encoder.cc)
