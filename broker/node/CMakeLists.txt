# One broker but for sockets, gRPC, RocksDB files and the clock: the daemon's and the simulator's.
kronika_library(kronika_broker_core
  SOURCES broker.cc broker_parts.cc controller_parts.cc leader_parts.cc peer_handshake.cc readiness_check.cc health_warnings.cc stored_state.cc
  DEPS kronika_survivor kronika_balance kronika_bucket kronika_scrub kronika_broker_api kronika_broker_admin kronika_membership
    kronika_journal_log_store)
# Its ports.
kronika_library(kronika_broker
  SOURCES broker_metrics.cc broker_source.cc chart_sampler.cc console_answers.cc console_query.cc console_relay.cc server.cc
    status_lists.cc catch_up_wait.cc stop_check.cc
  DEPS kronika_broker_core kronika_broker_metrics kronika_asio_loop)
