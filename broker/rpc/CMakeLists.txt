# Calls between brokers.
kronika_protobuf(kronika_controller_wire proto/controller.proto)
target_compile_options(kronika_controller_wire PRIVATE ${KRONIKA_COLD_FLAGS})
target_link_libraries(kronika_broker PUBLIC kronika_controller_wire)
kronika_sources(kronika_broker UNIT control admin_forwarder.cc calls.cc controller_link.cc mirror_operations.cc operations.cc)
