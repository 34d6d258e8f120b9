# Calls between brokers.
kronika_protobuf(kronika_controller_wire proto/controller.proto)
kronika_library(kronika_broker_rpc
  SOURCES admin_forwarder.cc calls.cc controller_link.cc operations.cc
  DEPS kronika_broker_types kronika_controller_wire kronika_metadata kronika_raft)
