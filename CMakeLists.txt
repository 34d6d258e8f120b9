cmake_minimum_required(VERSION 3.25)
project(kronika VERSION 0.4.0 LANGUAGES C CXX)

# Options. The presets in CMakePresets.json set them; see docs/internals/testing.md.
option(KRONIKA_TEST_BUILD "Compile planted bugs and tests (never in a release)" OFF)
option(KRONIKA_WERROR "Treat warnings as errors" OFF)
option(KRONIKA_JEMALLOC "Link jemalloc into the daemon" OFF)
option(KRONIKA_FUZZ "Build libFuzzer targets (clang only)" OFF)
option(KRONIKA_PRECOMPILE "Read the common headers once for all files" ON)
option(KRONIKA_UNITS "Compile many files as one unit" ON)
set(KRONIKA_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(deploy/cmake/jobs.cmake)
include(deploy/cmake/pgo.cmake)
include(deploy/cmake/precompile.cmake)
include(deploy/cmake/units.cmake)

find_program(CCACHE ccache)
if(CCACHE AND NOT KRONIKA_PGO)
  # The base directory lets a second clone of the repository hit the same cache.
  # Without the two kinds of sloppiness a file that uses a precompiled header is never cached.
  # The trees dev and release differ in no flag but -Werror, so a file without test code is compiled once for both.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_IGNOREOPTIONS=-Werror
    CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()

# The compiler's own archiver: plain `ar` loads every installed compiler's plugin, which takes a quarter of a second for each library.
if(CMAKE_CXX_COMPILER_AR AND CMAKE_CXX_COMPILER_RANLIB)
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()
# A test build links some 70 programs, and mold does that in less than half the time. A release always has the distribution's linker.
find_program(MOLD mold)
if(MOLD AND KRONIKA_TEST_BUILD AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  add_link_options(-fuse-ld=mold)
endif()

add_library(kronika_flags INTERFACE)
target_include_directories(kronika_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(kronika_flags INTERFACE -Wall -Wextra -Wundef -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ collects its garbage from 128 MB on, which slows a large unit. And it takes a file that a unit includes for a header, whose
  # private types it warns of.
  target_compile_options(kronika_flags INTERFACE --param=ggc-min-heapsize=800000 -Wno-subobject-linkage)
endif()
if(KRONIKA_WERROR)
  target_compile_options(kronika_flags INTERFACE -Werror)
endif()
if(KRONIKA_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # GCC 12 takes a standard header that comes out of a precompiled one for the user's, and warns inside it. The last flag is
  # for clang's tools, which cannot read g++'s.
  target_compile_options(kronika_flags INTERFACE -Wno-array-bounds -Wno-stringop-overread
    -Wno-stringop-overflow -Wno-restrict -Wno-maybe-uninitialized -Wno-ignored-gch)
elseif(KRONIKA_PRECOMPILE)
  target_compile_options(kronika_flags INTERFACE "SHELL:-Xclang -fno-pch-timestamp")  # for ccache
endif()
# A header and not a flag: only the files that include it differ between the trees.
file(CONFIGURE OUTPUT configured/base/test_build.h CONTENT "#pragma once\n#cmakedefine01 KRONIKA_TEST_BUILD\n")
target_include_directories(kronika_flags INTERFACE ${CMAKE_BINARY_DIR}/configured)
if(KRONIKA_SANITIZE)
  add_compile_options(-fsanitize=${KRONIKA_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${KRONIKA_SANITIZE})
endif()

# kronika_wraps_uninstrumented(TARGET): it is full of templates of a library that is not built for ThreadSanitizer (gRPC):
# half of each exchange between its threads would be seen, and nothing of what orders it. Its locks and atomic operations
# are still seen: without them, other files would seem to race.
function(kronika_wraps_uninstrumented target)
  if(KRONIKA_SANITIZE MATCHES thread)
    target_compile_options(${target} PRIVATE "SHELL:-mllvm -tsan-instrument-memory-accesses=0 -mllvm -tsan-instrument-memintrinsics=0")
    target_compile_definitions(${target} PRIVATE KRONIKA_THREAD_SANITIZER)
  endif()
endfunction()

# kronika_optimize_less(TARGET ...): -O1 compiles a fifth faster than -O2, and without tables of source lines another
# tenth. Less than -O1 would slow the broker: the linker keeps any one copy of a template, also for the code that is hot.
function(kronika_optimize_less)
  if(CMAKE_CXX_FLAGS MATCHES -O2 AND NOT KRONIKA_PGO)
    foreach(target ${ARGN})
      target_compile_options(${target} PRIVATE -O1 -g0)
    endforeach()
  endif()
endfunction()

# kronika_library(NAME SOURCES a.cc ... [ALONE b.cc ...] [DEPS lib ...]): one static library per folder. A file that is ALONE shares
# its unit with no other.
function(kronika_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;ALONE;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_ALONE})
  kronika_sources(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC kronika_flags ${ARG_DEPS})
  kronika_precompile(${name} library)
endfunction()

# kronika_protobuf(NAME FILE): a library of the code that is generated from a .proto file, whose path is relative to the root. The header
# of proto/x.proto is "proto/x.pb.h". It is slow to compile, so tests/tidy/arrows.py keeps it out of our headers.
function(kronika_protobuf name file)
  cmake_path(GET file PARENT_PATH folder)
  cmake_path(GET file STEM stem)
  set(out ${CMAKE_BINARY_DIR}/generated/${folder})
  add_custom_command(
    OUTPUT ${out}/${stem}.pb.cc ${out}/${stem}.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${out}
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/${folder} --cpp_out=${out} ${stem}.proto
    DEPENDS ${CMAKE_SOURCE_DIR}/${file})
  add_library(${name} STATIC ${out}/${stem}.pb.cc)
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated)
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf-lite)
endfunction()

# kronika_test(NAME LAYER layer SOURCES a.cc ... [DEPS lib ...] [ARGS a ...]): one GoogleTest binary, one ctest
# label (unit, script, property, sim, fuzz, ...).
function(kronika_test name)
  if(NOT KRONIKA_TEST_BUILD)
    return()
  endif()
  cmake_parse_arguments(ARG "" "LAYER" "SOURCES;DEPS;ARGS" ${ARGN})
  add_executable(${name})
  kronika_sources(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE kronika_flags ${ARG_DEPS} GTest::gtest GTest::gtest_main)
  if(KRONIKA_SANITIZE)
    kronika_precompile(${name} test <gtest/gtest.h>)
  elseif(ARG_LAYER MATCHES "^(unit|script)$")
    # Optimising a unit test takes longer than running it. GoogleTest names a failure's line without tables of source lines.
    target_compile_options(${name} PRIVATE -O0 -g0)
    kronika_precompile(${name} unit_test <gtest/gtest.h>)
  else()
    target_compile_options(${name} PRIVATE -Og)
    kronika_precompile(${name} test <gtest/gtest.h>)
  endif()
  add_test(NAME ${name} COMMAND ${name} ${ARG_ARGS} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS ${ARG_LAYER})
  # What a sanitizer finds fails the test. gRPC, protobuf and RocksDB are not built for ThreadSanitizer: what they do
  # among themselves cannot be judged. tests/support/sanitizers/leaks.supp names what a library of others leaks.
  if(KRONIKA_SANITIZE)
    set_tests_properties(${name} PROPERTIES ENVIRONMENT
      "UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1;TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/sanitizers/threads.supp;LSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/sanitizers/leaks.supp:print_suppressions=0")
  endif()
endfunction()

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
if(KRONIKA_TEST_BUILD)
  enable_testing()
  find_package(GTest REQUIRED)
endif()

# Each folder is a room with its own list. A folder may only depend on those above it.
# A room may list folders of its own; they are added here so that two rooms never edit one list.
foreach(room base proto wal wal/journal wal/log wal/remote raft/core raft metadata config broker cmd deploy bench tests)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()

# What the daemon does beside serving records.
kronika_optimize_less(kronika_metadata kronika_metadata_wire kronika_config kronika_tls kronika_grpc_streams kronika_rocks_kv kronika_spdlog_log
  kronika_broker kronika_broker_core kronika_broker_admin kronika_broker_metrics kronika_broker_model kronika_broker_rpc
  kronika_leadership kronika_controller kronika_membership kronika_peer_guard kronika_recovery_plan kronika_survivor kronika_login kronika_sasl
  kronika_remote_log kronika_tiering)
# The commands, the console and the build's own tools.
kronika_optimize_less(kronika kronika_commands kronika_daemon kronika_cli kronika_kafka_tools kronika_web
  kronika_client kronika_backup kronika_backup_files kronika_verify kronika_verify_core kronika_kmsgc kmsgc kronika_kafka_layouts)
