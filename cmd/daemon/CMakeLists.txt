# `kronika start`: the data directory, the node file and signals around one broker.
kronika_library(kronika_daemon
  SOURCES admin_service.cc cores.cc daemon.cc data_directory.cc descriptors.cc folder_owner.cc node_file.cc peer_addresses.cc
    memory.cc peer_security.cc signals.cc start.cc
  DEPS kronika_cli kronika_web kronika_surveyor kronika_broker kronika_files kronika_rocks_kv kronika_peer_transport
    kronika_s3 kronika_spdlog_log)
if(KRONIKA_TEST_BUILD)
  target_link_libraries(kronika_daemon PRIVATE kronika_faulty_files)
endif()
