find_package(fmt REQUIRED)
find_package(Protobuf REQUIRED)
# metadata.proto's generated code; only the codecs include it.
set(wire ${CMAKE_BINARY_DIR}/generated/proto)
add_custom_command(
  OUTPUT ${wire}/metadata.pb.cc ${wire}/metadata.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${wire}
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/proto --cpp_out=${wire} metadata.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/proto/metadata.proto)
add_library(kronika_metadata_wire STATIC ${wire}/metadata.pb.cc)
target_include_directories(kronika_metadata_wire SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(kronika_metadata_wire PUBLIC protobuf::libprotobuf-lite)

kronika_library(kronika_metadata
  SOURCES image.cc apply.cc delta.cc records.cc codec.cc codec_parts.cc stored_codec.cc config_definition.cc topic_configs.cc topic_config_table.cc broker_configs.cc
          placement.cc topic_rules.cc create_topics.cc delete_topics.cc hidden_topics.cc candidates.cc create_partitions.cc broker_changes.cc additions.cc voters.cc liveness.cc wish.cc format_version.cc raise_version.cc
          moves.cc alter_configs.cc live_configs.cc refused_configs.cc batch_limits.cc broker_states.cc departures.cc
          acl.cc acl_store.cc caller.cc access_changes.cc access_codec.cc founding_access.cc
          store.cc state_machine.cc install.cc identity.cc identity_file.cc life_book.cc directory_claim.cc founding_advice.cc losses.cc
  DEPS kronika_base kronika_raft_core kronika_metadata_wire fmt::fmt)
