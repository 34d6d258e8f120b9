# Profile-guided optimisation with g++, for the preset `package`. deploy/package.sh builds that tree with KRONIKA_PGO=generate, runs
# deploy/package/train.py, and builds it again with KRONIKA_PGO=use. The counts lie beside the object files.
set(KRONIKA_PGO "" CACHE STRING "generate, use, or empty")

if(KRONIKA_PGO)
  add_link_options(-flto=${jobs})  # as many compilers as jobs.cmake allows
endif()
if(KRONIKA_PGO STREQUAL generate)
  add_compile_options(-fprofile-generate -fprofile-update=atomic)
  add_link_options(-fprofile-generate)
elseif(KRONIKA_PGO STREQUAL use)
  # g++ would optimise for size what the training runs never or seldom. Recovery and elections have to stay fast, too.
  set(pgo_flags -fprofile-use -fprofile-partial-training --param=hot-bb-count-ws-permille=1000)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND pgo_flags -mstringop-strategy=libcall)  # with a profile g++ would copy records by itself, in place of glibc's memcpy
  endif()
  add_compile_options(${pgo_flags} -Wno-missing-profile)
  add_link_options(${pgo_flags})
elseif(KRONIKA_PGO)
  message(FATAL_ERROR "KRONIKA_PGO is generate, use or empty, not '${KRONIKA_PGO}'")
endif()
