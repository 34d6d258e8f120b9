find_package(fmt REQUIRED)
# raft.proto's generated code; only raft/wire/codec.cc and raft/wire/peer_hello.cc include it.
kronika_protobuf(kronika_raft_wire proto/raft.proto)

kronika_library(kronika_raft
  SOURCES group_manager.cc message_router.cc snapshot_router.cc quiescence.cc peer_table.cc
    peer_link.cc agreed_clock.cc beats.cc sleep.cc calls.cc leader_states.cc move_limit.cc group/group.cc
    group/group_checkpoint.cc group/pending_reads.cc group/write_admission.cc group/replica_record.cc snapshot/install_sender.cc snapshot/install_receiver.cc
    snapshot/install_pace.cc snapshot/install_report.cc wire/frame_bytes.cc wire/codec.cc wire/peer_contact.cc wire/peer_hello.cc
    wire/life_bytes.cc
  DEPS kronika_raft_core kronika_base kronika_raft_wire)
