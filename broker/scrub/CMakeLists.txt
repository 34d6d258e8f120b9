# Replicas are read against their sums, compared and repaired. The command line shares the messages.
kronika_sources(kronika_broker UNIT maintenance
  messages.cc scrub_record.cc replica_comparison.cc scrub_environment.cc segment_repairs.cc digests.cc scrub_pass.cc scrubber.cc checks.cc
  fence_check.cc state_comparison.cc scrub_progress.cc scrub_service.cc)
