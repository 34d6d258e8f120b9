# Avro, Protobuf and JSON schemas. Each format's folder adds its files, as a unit of its own.
find_package(nlohmann_json REQUIRED)
kronika_library(kronika_schema SOURCES decimal_digits.cc framing.cc json_document.cc json_parser.cc json_writer.cc schema.cc
  subject_name.cc text_diff.cc formats/parse.cc
  DEPS kronika_base)
target_link_libraries(kronika_schema PRIVATE nlohmann_json::nlohmann_json)

file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
foreach(list ${folders})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
