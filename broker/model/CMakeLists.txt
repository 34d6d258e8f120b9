# Values and interfaces that all folders share.
kronika_sources(kronika_broker UNIT partitions audit_log.cc kafka_error.cc java_hash.cc sharded.cc)
kronika_sources(kronika_broker UNIT node metrics.cc delegation_secret.cc)
