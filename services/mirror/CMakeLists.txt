# The services that talk to the sources of mirror links.
file(GLOB mirror_sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc control/*.cc)
kronika_sources(kronika_services UNIT mirror ${mirror_sources})
