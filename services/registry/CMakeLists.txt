# The schema registry. Its state is a library of its own, for the fuzz target.
kronika_library(kronika_registry SOURCES state/content.cc state/parsed_schemas.cc state/records.cc state/state.cc DEPS kronika_schema)
target_link_libraries(kronika_services PUBLIC kronika_registry)
kronika_sources(kronika_services UNIT registry_api
  api/adoption.cc api/api.cc api/call.cc api/candidate.cc api/contexts.cc api/deletion.cc api/errors.cc api/query.cc api/registration.cc
  api/rights.cc api/routes.cc api/schema_reads.cc api/settings.cc api/subject_reads.cc)
kronika_sources(kronika_services UNIT registry_service
  follower.cc http_port.cc registry.cc scheduler.cc topic_client.cc topic_reader.cc view.cc)
