# raft.proto's generated code; only raft/wire/codec.cc and raft/wire/peer_hello.cc include it.
kronika_protobuf(kronika_raft_wire proto/raft.proto)

kronika_library(kronika_raft DEPS kronika_wal kronika_raft_wire)
add_subdirectory(core)
kronika_sources(kronika_raft
  group_manager.cc message_router.cc snapshot_router.cc quiescence.cc peer_table.cc peer_link.cc agreed_clock.cc beats.cc sleep.cc stalls.cc
  calls.cc leader_states.cc move_limit.cc group/group.cc group/applied_state.cc group/pending_reads.cc group/write_admission.cc
  group/replica_record.cc snapshot/install_sender.cc snapshot/install_receiver.cc snapshot/install_pace.cc snapshot/install_report.cc
  wire/frame_bytes.cc wire/codec.cc wire/peer_contact.cc wire/peer_hello.cc wire/life_bytes.cc group/journal_log_store.cc
  group/log_store.cc group/prefetch_groups.cc ticker.cc turns.cc peer_router.cc group_holds.cc)

kronika_sources(kronika_fakes fake/fake_transport.cc fake/fake_log_store.cc)
target_link_libraries(kronika_fakes PUBLIC kronika_raft)

# The ways to other brokers. gRPC is named in this file and in the sources of its streams only.
find_package(gRPC CONFIG QUIET)
if(NOT gRPC_FOUND)
  pkg_check_modules(GRPCPP REQUIRED IMPORTED_TARGET grpc++)
  add_library(gRPC::grpc++ ALIAS PkgConfig::GRPCPP)
endif()
kronika_library(kronika_grpc_streams
  SOURCES peers/grpc_streams.cc peers/grpc_stream.cc
  DEPS kronika_raft gRPC::grpc++ kronika_abseil_flags)
set_target_properties(kronika_grpc_streams PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # gRPC brings flags of its own
kronika_wraps_uninstrumented(kronika_grpc_streams)

kronika_sources(kronika_raft
  peers/peer_transport.cc peers/callers.cc peers/listener.cc peers/socket.cc peers/socket_owner.cc peers/socket_peer_stream.cc peers/transport_tls.cc
  peers/peer_tls.cc peers/peer_name.cc peers/next_step.cc peers/tls_relay.cc peers/grpc_connections.cc
  peers/further_links.cc peers/link_hello.cc peers/link_streams.cc peers/refusal_log.cc)
# Not its flags: with them no precompiled header would be taken.
target_link_libraries(kronika_raft PRIVATE $<LINK_ONLY:kronika_grpc_streams>)
