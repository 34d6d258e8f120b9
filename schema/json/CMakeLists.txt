# JSON Schemas.
kronika_sources(kronika_schema UNIT json_schemas
  container_rules.cc ecma_pattern.cc exact_rules.cc json_schema.cc node_builder.cc node_equality.cc pattern_matcher.cc ref_resolver.cc
  scalar_rules.cc subset_prover.cc union_index.cc value_set.cc)
target_link_libraries(kronika_schema PRIVATE re2::re2)
# Valijson has only headers.
find_path(VALIJSON_INCLUDE_DIR valijson/validator.hpp REQUIRED)
kronika_sources(kronika_schema UNIT json_validator payload_validator.cc)
