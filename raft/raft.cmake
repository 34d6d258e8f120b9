find_package(Protobuf REQUIRED)
find_package(fmt REQUIRED)
# raft.proto's generated code; only raft/wire/codec.cc and raft/wire/peer_hello.cc include it.
set(wire ${CMAKE_BINARY_DIR}/generated/proto)
add_custom_command(
  OUTPUT ${wire}/raft.pb.cc ${wire}/raft.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${wire}
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/proto --cpp_out=${wire} raft.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/proto/raft.proto)
add_library(kronika_raft_wire STATIC ${wire}/raft.pb.cc)
target_include_directories(kronika_raft_wire SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(kronika_raft_wire PUBLIC protobuf::libprotobuf-lite)

kronika_library(kronika_raft
  SOURCES group_manager.cc message_router.cc snapshot_router.cc quiescence.cc peer_table.cc
    peer_link.cc agreed_clock.cc beats.cc sleep.cc calls.cc leader_states.cc move_limit.cc group/group.cc
    group/group_checkpoint.cc group/write_admission.cc group/replica_record.cc snapshot/install_sender.cc snapshot/install_receiver.cc
    snapshot/install_pace.cc snapshot/install_report.cc wire/frame_bytes.cc wire/codec.cc wire/peer_contact.cc wire/peer_hello.cc
    wire/life_bytes.cc
  DEPS kronika_raft_core kronika_base kronika_raft_wire)
