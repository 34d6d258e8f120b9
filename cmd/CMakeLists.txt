# The daemon, and what all commands share.
kronika_library(kronika_cmd DEPS kronika_services kronika_rocks_kv kronika_spdlog_log kronika_version)
# The other commands, and Kafka's tools.
kronika_library(kronika_commands DEPS kronika_cmd)

# Every folder below that has a CMakeLists.txt is built; each owns its own list.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(list ${folders})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
