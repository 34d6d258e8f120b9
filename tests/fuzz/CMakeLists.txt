# libFuzzer targets, one *.cmake each; built by clang with KRONIKA_FUZZ (presets fuzz and asan_short), run by tests/fuzz/run.py.

# kronika_fuzz(NAME SOURCES a.cc ... [DEPS lib ...] [PLANTED bug ...]): the target, a test that it runs clean, and one
# for each planted bug that it has to find.
function(kronika_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;PLANTED" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE kronika_flags ${ARG_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  set(run ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run.py $<TARGET_FILE:${name}>)
  add_test(NAME ${name} COMMAND ${run})
  set_tests_properties(${name} PROPERTIES LABELS fuzz)
  foreach(bug ${ARG_PLANTED})
    add_test(NAME ${name}_finds_${bug} COMMAND ${run} --planted ${bug})
    set_tests_properties(${name}_finds_${bug} PROPERTIES LABELS fuzz)
  endforeach()
endfunction()

if(KRONIKA_FUZZ AND KRONIKA_TEST_BUILD)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cmake)
  foreach(target ${targets})
    include(${target})
  endforeach()
endif()
