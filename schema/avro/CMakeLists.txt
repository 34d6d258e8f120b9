kronika_sources(kronika_schema UNIT avro_schemas
  avro_schema.cc compatibility.cc defaults.cc from_json.cc numbers.cc parser.cc schema_text.cc to_json.cc types.cc)
# On the path of a record, so it gets full optimisation.
kronika_sources(kronika_schema UNIT avro_validator validator.cc)
