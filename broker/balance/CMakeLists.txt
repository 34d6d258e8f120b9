# Repair and balance: the brokers' reports, and the controller's rounds.
kronika_sources(kronika_broker UNIT control balancer.cc shard/copy_rates.cc load_reports.cc plan_report.cc presence.cc shard/shard_load.cc)
