# The gate. cmd/kmsgc writes each API's check from the `needs` lines of its schema.
set(generated ${CMAKE_BINARY_DIR}/generated/broker/rights)
file(MAKE_DIRECTORY ${generated})
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/proto/kafka/*.kmsg)
add_custom_command(OUTPUT ${generated}/admit.h ${generated}/needs.h ${generated}/needs.cc
  COMMAND kmsgc needs ${generated} ${schemas}
  DEPENDS kmsgc ${schemas})
# Without a target of its own the command would wait for every library below.
add_custom_target(kronika_needs DEPENDS ${generated}/needs.cc)
kronika_library(kronika_rights
  SOURCES ${generated}/needs.cc access.cc admin_rules.cc consumer_group_rules.cc group_rules.cc metadata_rules.cc recent_rights.cc record_rules.cc
    traces.cc transaction_rules.cc
  DEPS kronika_audit_log kronika_broker_types kronika_broker_net kronika_broker_partition kronika_metadata kronika_kafka_proto)
add_dependencies(kronika_rights kronika_needs)
