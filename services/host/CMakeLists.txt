# What the services inside a broker share.
kronika_sources(kronika_services UNIT services client_properties.cc loop_bridge.cc service.cc service_host.cc)
