# What brokers do for share groups between coordinators, partitions and clients.
kronika_library(kronika_share_parts
  SOURCES dead_letter_calls.cc share_calls.cc share_parts.cc share_payloads.cc share_sessions.cc
  DEPS kronika_share kronika_group kronika_transaction)
