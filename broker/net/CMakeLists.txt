# Connections: frames, order and back-pressure. The only room that knows sockets.
find_package(Boost REQUIRED)
kronika_library(kronika_broker_net
  SOURCES acceptor.cc request_memory.cc request_times.cc connection.cc listener.cc newcomers.cc fair_scheduler.cc produce_window.cc
    fetch_memory.cc
  DEPS kronika_asio_loop Boost::headers)
