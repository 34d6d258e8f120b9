cmake_minimum_required(VERSION 4.4)
project(kronika VERSION 0.6.0 LANGUAGES C CXX)
include(deploy/cmake/compiler.cmake)

# Options. The presets in CMakePresets.json set them; see docs/internals/testing.md.
option(KRONIKA_TEST_BUILD "Compile planted bugs and tests (never in a release)" OFF)
option(KRONIKA_WERROR "Treat warnings as errors" OFF)
option(KRONIKA_JEMALLOC "Link jemalloc into the daemon" OFF)
option(KRONIKA_FUZZ "Build libFuzzer targets (clang only)" OFF)
option(KRONIKA_PRECOMPILE "Read the common headers once for all files" ON)
option(KRONIKA_UNITS "Compile many files as one unit" ON)
option(KRONIKA_FAST_COMPILE "Optimise tests and code off the path of a record less; otherwise CMAKE_CXX_FLAGS apply to all" OFF)
option(KRONIKA_DAEMON_ONLY "Give the program only the commands start, format and config" OFF)
set(KRONIKA_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# CMake searches its own installation, too. One from conda-forge has its own c-ares and libcurl, which programs would load in place of
# the distribution's.
get_filename_component(cmake_installation ${CMAKE_ROOT}/../.. ABSOLUTE)
if(EXISTS ${cmake_installation}/conda-meta)
  list(APPEND CMAKE_SYSTEM_IGNORE_PREFIX_PATH ${cmake_installation})
endif()

include(deploy/cmake/jobs.cmake)
include(deploy/cmake/pgo.cmake)
include(deploy/cmake/precompile.cmake)
include(deploy/cmake/tests.cmake)
include(deploy/cmake/units.cmake)

# The units on the path of a record get full optimisation, and so do the fakes, in which the simulator spends its time. For the others,
# -O1 compiles a fifth faster than -O2.
set(KRONIKA_HOT_UNITS base runtime record_messages wal partition_log raft_core raft net requests partitions coordinators fakes
  avro_validator)
if(KRONIKA_FAST_COMPILE AND CMAKE_CXX_FLAGS MATCHES -O2 AND NOT KRONIKA_PGO)
  set(KRONIKA_COLD_FLAGS -O1)
  # -O2 implies these options, and a unit without them cannot use the precompiled headers.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND KRONIKA_COLD_FLAGS -munroll-only-small-loops -mvzeroupper)
  endif()
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT KRONIKA_PGO)
  # The base directory lets a second clone of the repository hit the same cache.
  # Without the two kinds of sloppiness a file that uses a precompiled header is never cached.
  # The trees dev and release differ in no flag but -Werror, so a file without test code is compiled once for both.
  # ccache itself adds -fpch-preprocess where an older precompiled header exists, which may be so in only one of them.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
    "CCACHE_IGNOREOPTIONS=-Werror -fpch-preprocess" CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()

# The compiler's own archiver: plain `ar` loads every installed compiler's plugin, which takes a quarter of a second for each library.
if(CMAKE_CXX_COMPILER_AR AND CMAKE_CXX_COMPILER_RANLIB)
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()
# mold links the programs of a test build in less than half the time. A release always has the distribution's linker.
find_program(MOLD mold)
if(MOLD AND KRONIKA_TEST_BUILD AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=mold)
endif()

find_package(fmt REQUIRED)
add_library(kronika_flags INTERFACE)
target_link_libraries(kronika_flags INTERFACE fmt::fmt)
target_include_directories(kronika_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(kronika_flags INTERFACE -Wall -Wextra -Wundef -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ collects its garbage from 128 MB on, which slows a large unit. And it takes a file that a unit includes for a header, whose
  # private types it warns of.
  target_compile_options(kronika_flags INTERFACE --param=ggc-min-heapsize=800000 --param=ggc-min-expand=50 -Wno-subobject-linkage)
  # GCC 16 takes the move of a std::expected that holds an error for a read of its value.
  target_compile_options(kronika_flags INTERFACE -Wno-maybe-uninitialized)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # The brokers of a mixed cluster must compute the same results. The last flag silences notes about the ABI of g++ before version 10.
  target_compile_options(kronika_flags INTERFACE -fsigned-char -ffp-contract=off -Wno-psabi)
endif()
if(KRONIKA_WERROR)
  target_compile_options(kronika_flags INTERFACE -Werror)
endif()
if(KRONIKA_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  target_compile_options(kronika_flags INTERFACE "SHELL:-Xclang -fno-pch-timestamp")  # for ccache
endif()
# A header and not a flag: only the files that include it differ between the trees.
file(CONFIGURE OUTPUT configured/base/test_build.h CONTENT "#pragma once\n#cmakedefine01 KRONIKA_TEST_BUILD\n")
target_include_directories(kronika_flags INTERFACE ${CMAKE_BINARY_DIR}/configured)
if(KRONIKA_SANITIZE)
  add_compile_options(-fsanitize=${KRONIKA_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${KRONIKA_SANITIZE})
endif()
if(KRONIKA_SANITIZE MATCHES undefined)
  # No sanitizer sees a read of an empty optional, or an index past the end of a span or vector that stays inside its allocation.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_compile_options($<$<CXX_COMPILER_ID:Clang>:-fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/tests/support/sanitizers/ignorelist.txt>)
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

# For targets that include Abseil: Debian 12's includes <ciso646>, which has a #warning in GCC 16.
add_library(kronika_abseil_flags INTERFACE)
target_compile_options(kronika_abseil_flags INTERFACE -Wno-cpp)

# All generated headers and sources, which an editor needs.
add_custom_target(generated_code)

# kronika_library(NAME [SOURCES a.cc ...] [DEPS lib ...]): a static library. Other folders add their files with kronika_sources.
function(kronika_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC)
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
  add_custom_target(${name}_generated DEPENDS ${out}/${stem}.pb.cc)
  add_dependencies(generated_code ${name}_generated)
  add_library(${name} STATIC ${out}/${stem}.pb.cc)
  add_dependencies(${name} ${name}_generated)
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated)
  # The code needs only the lite library. But schema needs the full one, which defines the same symbols again.
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf)
endfunction()

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
# Not through pkg-config, which takes minutes over RE2's dependencies on Abseil in Debian 13. gRPC uses this target, too.
find_library(RE2_LIBRARY re2 REQUIRED)
add_library(re2::re2 INTERFACE IMPORTED)
target_link_libraries(re2::re2 INTERFACE ${RE2_LIBRARY})
if(KRONIKA_TEST_BUILD)
  enable_testing()
  find_package(GTest REQUIRED)
endif()

# A folder may only depend on those before it.
foreach(folder base proto wal raft metadata config broker schema client services cmd deploy bench tests)
  add_subdirectory(${folder})
endforeach()
kronika_write_units()
