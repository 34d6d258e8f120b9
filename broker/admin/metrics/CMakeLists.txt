# What /metrics says of the cluster, topics, requests and the process; and the last hour, for the console's charts.
kronika_sources(kronika_broker UNIT node
  cluster_metrics.cc login_metrics.cc partition_walk.cc process_metrics.cc request_metrics.cc scrub_metrics.cc tls_metrics.cc
  topic_metrics.cc lag_history.cc traffic_history.cc quota_metrics.cc share_metrics.cc storage_metrics.cc validation_metrics.cc
  shard_metrics.cc shard_walks.cc)
