# What the services inside a broker share.
kronika_library(kronika_service_host
  SOURCES loop_bridge.cc service.cc service_host.cc
  DEPS kronika_client kronika_broker kronika_asio_loop)
