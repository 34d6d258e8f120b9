# The gate. proto/kmsgc writes each API's check from the `needs` lines of its schema.
set(generated ${CMAKE_BINARY_DIR}/generated/broker/kafka/rights)
file(MAKE_DIRECTORY ${generated})
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/proto/kafka/*.kmsg)
add_custom_command(OUTPUT ${generated}/admit.h ${generated}/needs.h ${generated}/needs.cc
  COMMAND kmsgc needs ${generated} ${schemas}
  DEPENDS kmsgc ${schemas})
set_source_files_properties(${generated}/needs.cc TARGET_DIRECTORY kronika_broker PROPERTIES GENERATED ON)
add_custom_target(kronika_needs DEPENDS ${generated}/needs.cc)
kronika_sources(kronika_broker UNIT requests
  access.cc admin_rules.cc consumer_group_rules.cc group_rules.cc metadata_rules.cc recent_rights.cc record_rules.cc traces.cc
  refusal_traces.cc token_rules.cc
  share_group_rules.cc transaction_rules.cc ${generated}/needs.cc)
add_dependencies(kronika_broker kronika_needs)
add_dependencies(generated_code kronika_needs)
