# Calls between brokers.
kronika_library(kronika_broker_rpc
  SOURCES access_calls.cc calls.cc controller_link.cc
  DEPS kronika_broker_types kronika_metadata kronika_raft)
