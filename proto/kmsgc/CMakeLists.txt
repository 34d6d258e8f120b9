# The schema compiler, a host tool that the build runs; proto/kafka uses it.
kronika_library(kronika_kmsgc
  SOURCES lines.cc parser.cc validate.cc errors_list.cc cpp.cc emit_header.cc emit_source.cc emit_get.cc
    emit_put.cc emit_dump.cc emit_error.cc emit_table.cc emit_errors.cc emit_layout.cc
    emit_describe.cc emit_response_errors.cc needs.cc emit_needs.cc)
add_executable(kmsgc main.cc)
target_link_libraries(kmsgc PRIVATE kronika_kmsgc)
target_compile_options(kmsgc PRIVATE ${KRONIKA_COLD_FLAGS})
kronika_precompile(kmsgc library)
