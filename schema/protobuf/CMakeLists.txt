# Protobuf schemas. The parser is part of libprotobuf, but its header comes with libprotoc-dev.
find_path(PROTOBUF_PARSER_INCLUDE_DIR google/protobuf/compiler/parser.h REQUIRED)
kronika_sources(kronika_schema UNIT protobuf_schemas
  builtin_files.cc declarations.cc file_comparison.cc file_identity.cc file_limits.cc file_pool.cc file_printer.cc file_reader.cc
  file_repairs.cc import_cache.cc import_plan.cc json_mapping.cc message_indexes.cc option_printer.cc payload_checker.cc pool_layer.cc
  protobuf_schema.cc raw_options.cc stand_in_names.cc)
find_package(OpenSSL 3 REQUIRED)
target_link_libraries(kronika_schema PRIVATE protobuf::libprotobuf OpenSSL::Crypto)
