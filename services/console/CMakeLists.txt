# The console: the web page of the admin port (page/) and the routes behind it.
set(KRONIKA_PAGE AUTO CACHE STRING "The console's page: AUTO (if npm can install its packages), ON (or fail), OFF")

file(GLOB page_sources CONFIGURE_DEPENDS LIST_DIRECTORIES false page/*)
set(page_files ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
# Each run of cmake tries again: npm or the network may be there by now.
file(TOUCH ${CMAKE_CURRENT_BINARY_DIR}/configured)
add_custom_command(OUTPUT ${page_files}
  COMMAND ${CMAKE_COMMAND} -DKRONIKA_PAGE=${KRONIKA_PAGE} -DOUTPUT=${page_files} -P ${CMAKE_CURRENT_SOURCE_DIR}/bundle.cmake
  DEPENDS bundle.cmake page_files.cc.in ${page_sources} ${CMAKE_CURRENT_BINARY_DIR}/configured
  COMMENT "the console's page" VERBATIM)
add_library(kronika_page STATIC ${page_files})
target_link_libraries(kronika_page PRIVATE kronika_flags)

kronika_sources(kronika_services UNIT services
  access.cc api.cc chart.cc comparison.cc console.cc excerpt.cc form.cc inquiry.cc record_decoder.cc record_fields.cc record_filter.cc
  record_scan.cc schema_access.cc
  changes/access_changes.cc changes/offset_changes.cc changes/record_changes.cc changes/replay_changes.cc
  changes/subject_changes.cc changes/topic_changes.cc
  views/charts_view.cc views/cluster_view.cc views/groups_view.cc views/mirrors_view.cc views/moves_view.cc views/records_view.cc
  views/schemas_view.cc views/topics_view.cc views/transactions_view.cc views/users_view.cc)
