# One broker but for sockets, gRPC, RocksDB files and the clock: the daemon's and the simulator's.
kronika_sources(kronika_broker UNIT node
  broker.cc broker_parts.cc controller_parts.cc leader_parts.cc peer_handshake.cc readiness_check.cc health_warnings.cc stored_state.cc
  local_disk.cc receipt_kv.cc)
# Its ports.
kronika_sources(kronika_broker UNIT node
  broker_metrics.cc broker_source.cc chart_sampler.cc console_answers.cc console_query.cc console_relay.cc server.cc status_lists.cc
  catch_up_wait.cc stop_check.cc)
