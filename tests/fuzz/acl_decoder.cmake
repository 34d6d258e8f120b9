kronika_fuzz(fuzz_acl_decoder
  SOURCES acl_decoder.cc ${CMAKE_SOURCE_DIR}/broker/cluster/access_calls.cc ${CMAKE_SOURCE_DIR}/broker/cluster/calls.cc
  DEPS kronika_metadata)
