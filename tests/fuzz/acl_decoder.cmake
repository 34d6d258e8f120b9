kronika_fuzz(fuzz_acl_decoder
  SOURCES acl_decoder.cc ${CMAKE_SOURCE_DIR}/broker/rpc/calls.cc
  DEPS kronika_metadata COVERS metadata_image)
