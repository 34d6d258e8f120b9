# Connections: frames, order and back-pressure. The only room that knows sockets.
kronika_sources(kronika_broker UNIT net
  acceptor.cc request_memory.cc request_times.cc connection.cc listener.cc newcomers.cc fair_scheduler.cc produce_window.cc
  fetch_memory.cc listener_reports.cc moved_connections.cc)
