# The Kafka server, from the bottom up: a folder uses only those before it. See README.md.
foreach(folder model net rpc share tiering partition leadership controller coordinator membership replicas scrub balance bucket
               kafka recovery admin node)
  add_subdirectory(${folder})
endforeach()
