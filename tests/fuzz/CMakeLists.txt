# libFuzzer targets, one *.cmake each; built by clang with KRONIKA_FUZZ (presets fuzz and asan_short), run by tests/fuzz/run.py.

# The counters that guide libFuzzer. They add half to the time that a file takes to compile, so only the units under test get them.
# This is what -fsanitize=fuzzer-no-link stands for, which would not fit the precompiled headers.
set(coverage -fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp,indirect-calls,stack-depth)

# kronika_fuzz(NAME SOURCES a.cc ... DEPS lib ... COVERS unit ... [ARGS a ...]): the target, and a test that it runs clean.
# ARGS go to run.py.
function(kronika_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;COVERS;ARGS" ${ARGN})
  if(NOT KRONIKA_FUZZ)
    kronika_editor_sources(${ARG_SOURCES} DEPS ${ARG_DEPS})
    return()
  endif()
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE kronika_flags ${ARG_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  target_compile_options(${name} PRIVATE ${coverage})
  kronika_precompile(${name} library)
  add_dependencies(fuzz_programs ${name})
  foreach(unit ${ARG_COVERS})
    kronika_unit_options(${unit} ${coverage})
  endforeach()
  set(run ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run.py $<TARGET_FILE:${name}> ${ARG_ARGS})
  add_test(NAME ${name} COMMAND ${run})
  set_tests_properties(${name} PROPERTIES LABELS fuzz)
endfunction()

if(KRONIKA_FUZZ AND KRONIKA_TEST_BUILD)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_custom_target(fuzz_programs)
  kronika_unit_options(base ${coverage})
  target_compile_options(kronika_metadata_wire PRIVATE ${coverage})
endif()
if(KRONIKA_TEST_BUILD)
  file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cmake)
  foreach(target ${targets})
    include(${target})
  endforeach()
endif()
