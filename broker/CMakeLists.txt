# The Kafka server, from the bottom up: a folder uses only those before it. See README.md.
find_package(Boost REQUIRED)
find_package(nlohmann_json REQUIRED)
kronika_library(kronika_broker DEPS kronika_kafka_proto kronika_metadata kronika_sasl Boost::headers nlohmann_json::nlohmann_json)
foreach(folder model net rpc share tiering partition leadership controller coordinator membership replicas scrub balance bucket
               mirror kafka recovery admin node)
  add_subdirectory(${folder})
endforeach()
