# The Kafka server, from the bottom up: a folder uses only those before it. See README.md.
find_package(Boost REQUIRED)
kronika_library(kronika_broker DEPS kronika_kafka_proto kronika_metadata kronika_sasl Boost::headers)
foreach(folder api model net rpc share tiering partition leadership controller coordinator membership disks replicas scrub balance
               bucket mirror kafka recovery shard admin node console handlers)
  add_subdirectory(${folder})
endforeach()
