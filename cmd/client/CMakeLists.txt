# The Kafka client behind the command line: blocking, our own codecs, nothing of the broker.
kronika_library(kronika_client
  SOURCES clock.cc socket.cc connection.cc cluster.cc admin.cc configs.cc features.cc moves.cc topic_changes.cc trim.cc coordinator.cc consumer_groups.cc assignors.cc assignor_codec.cc group_member.cc fetcher.cc producer.cc partitioner.cc crew.cc histogram.cc
  replica_survey.cc connection_security.cc tls_client.cc key_store.cc sasl.cc access.cc transactions.cc hanging.cc transactional_producer.cc
  DEPS kronika_kafka_proto kronika_record_batch)
target_link_libraries(kronika_client PRIVATE kronika_tls)
# Judges ACLs as brokers do, and so needs their code.
kronika_library(kronika_lockout SOURCES lockout.cc DEPS kronika_client kronika_metadata)
