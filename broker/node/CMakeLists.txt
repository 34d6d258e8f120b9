# Puts one broker together, for the daemon and the simulator; `server` adds its ports.
kronika_sources(kronika_broker UNIT node
  broker.cc broker_parts.cc broker_start.cc repair_parts.cc disk_parts.cc broker_wiring.cc controller_parts.cc leader_parts.cc peer_handshake.cc readiness_check.cc health_warnings.cc stored_state.cc
  fenced_groups.cc journal_start.cc)
kronika_sources(kronika_broker UNIT network network_ports.cc server.cc)
