# What runs beside a broker as a client of it: inside the daemon, or behind a command.
pkg_check_modules(ABSL_STRINGS REQUIRED IMPORTED_TARGET absl_strings)
kronika_library(kronika_services
  DEPS kronika_client kronika_broker kronika_config kronika_page PkgConfig::ABSL_STRINGS kronika_abseil_flags)

# Every folder below that has a CMakeLists.txt is built; each owns its own list.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(list ${folders})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
