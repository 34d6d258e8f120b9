# The ways to other brokers. gRPC is named in this file and in the sources of its streams only.
find_package(gRPC CONFIG QUIET)
if(NOT gRPC_FOUND)
  pkg_check_modules(GRPCPP REQUIRED IMPORTED_TARGET grpc++)
  add_library(gRPC::grpc++ ALIAS PkgConfig::GRPCPP)
endif()
kronika_library(kronika_grpc_streams
  SOURCES peers/grpc_streams.cc peers/grpc_stream.cc
  DEPS kronika_raft gRPC::grpc++)
set_target_properties(kronika_grpc_streams PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # gRPC brings flags of its own
kronika_wraps_uninstrumented(kronika_grpc_streams)

kronika_library(kronika_peer_transport
  SOURCES peers/peer_transport.cc peers/callers.cc peers/listener.cc peers/socket.cc peers/socket_peer_stream.cc
  peers/transport_tls.cc peers/peer_tls.cc peers/peer_name.cc peers/next_step.cc peers/tls_relay.cc peers/grpc_connections.cc
  DEPS kronika_raft kronika_asio_loop)
# Not its flags: with them no precompiled header would be taken.
target_link_libraries(kronika_peer_transport PRIVATE $<LINK_ONLY:kronika_grpc_streams>)
