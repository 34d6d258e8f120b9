# Replicas are read against their sums, compared and repaired. The command line shares the messages.
kronika_library(kronika_scrub_messages
  SOURCES messages.cc scrub_record.cc replica_comparison.cc
  DEPS kronika_base)
kronika_library(kronika_scrub
  SOURCES scrub_environment.cc segment_repairs.cc digests.cc scrub_pass.cc scrubber.cc checks.cc
    fence_check.cc state_comparison.cc
  DEPS kronika_scrub_messages kronika_replicas)
