# Cross-building for arm64, against the libraries that sysroot.sh has unpacked.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
# In the cache, where deploy/package.sh reads it.
set(CMAKE_SYSROOT $ENV{HOME}/.cache/kronika-systems/arm64-sysroot CACHE PATH "The arm64 libraries")
if(NOT EXISTS ${CMAKE_SYSROOT}/run)
  message(FATAL_ERROR "There are no arm64 libraries in ${CMAKE_SYSROOT}. Run deploy/arm64/sysroot.sh first.")
endif()

# protoc and npm are the machine's. Programs that the build makes and then runs, such as kmsgc, run under qemu.
set(CMAKE_CROSSCOMPILING_EMULATOR ${CMAKE_SYSROOT}/run)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)

set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
unset(ENV{PKG_CONFIG_PATH})
