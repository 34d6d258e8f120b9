# The compilers that Kronika requires (decision 0097): GCC 16, or for the sanitizers clang 22 with GCC 16's library.

# kronika_require(TOOL FOUND NEEDED)
function(kronika_require tool found needed)
  if(found VERSION_LESS needed)
    message(FATAL_ERROR " Kronika needs ${tool} ${needed} or newer, and found ${found}; see CONTRIBUTING.md#tools")
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  kronika_require(clang ${CMAKE_CXX_COMPILER_VERSION} 22)
  # By itself clang would take the library of the distribution's GCC.
  execute_process(COMMAND g++ -dumpfullversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  kronika_require(GCC ${gcc_version} 16)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  add_compile_options(--gcc-install-dir=${gcc_folder})
  add_link_options(--gcc-install-dir=${gcc_folder})
  # Clang reports the std::aligned_storage in the templates of Debian's Beast and rapidcheck. g++ checks our own code.
  add_compile_options(-Wno-deprecated-declarations)
elseif(CMAKE_CROSSCOMPILING)
  kronika_require(GCC ${CMAKE_CXX_COMPILER_VERSION} 15)  # the newest cross compiler on conda-forge
else()
  kronika_require(GCC ${CMAKE_CXX_COMPILER_VERSION} 16)
endif()
