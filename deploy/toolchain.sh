#!/usr/bin/env bash
# For a distribution whose own are older: installs GCC 16 and CMake 4.4 from conda-forge into /opt/kronika-toolchain, and makes them
# this machine's default in /usr/local. They build against the distribution's libraries. Needs root, and micromamba on the PATH.
#
#   toolchain.sh
#
# Safe to repeat. All programs then load GCC 16's C++ library, which is compatible with older ones. To undo it, delete that folder
# and the links to it in /usr/local/bin and /usr/local/lib, and run ldconfig. Exit codes: 0 done, 1 failed, 2 usage.
set -euo pipefail
umask 022
prefix=/opt/kronika-toolchain

die() { echo "toolchain: $*" >&2; exit 1; }
(($# == 0)) || { sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
((EUID == 0)) || die "only root can install into $prefix"
command -v micromamba >/dev/null || die "micromamba is not on the PATH; see https://mamba.readthedocs.io"

machine="$(uname -m)"
platform="linux-${machine/x86_64/64}"
programs=(bin/{gcc,g++,cc,c++,gcc-ar,gcc-ranlib,cmake,ctest} lib/{libstdc++.so.6,libgcc_s.so.1})
for name in "${programs[@]}"; do
  [[ ! -e /usr/local/$name || $(readlink "/usr/local/$name") == "$prefix"/* ]] ||
    die "/usr/local/$name belongs to another installation; remove it first"
done

[[ -x $prefix/conda/bin/cmake ]] ||
  micromamba create -q -y -p "$prefix/conda" --override-channels -c conda-forge "gxx_impl_$platform=16" cmake=4.4
mkdir -p "$prefix"/{bin,lib}
for name in "${programs[@]}"; do
  case ${name#bin/} in
    gcc | g++ | cc | c++)  # By themselves they would read conda's glibc, and none of the distribution's libraries.
      printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$prefix/conda/bin/$machine-conda-linux-gnu-${name#bin/}" >"$prefix/$name"
      chmod +x "$prefix/$name" ;;
    gcc-*) ln -sf "$prefix/conda/bin/$machine-conda-linux-gnu-${name#bin/}" "$prefix/$name" ;;
    *) ln -sf "$prefix/conda/$name" "$prefix/$name" ;;
  esac
  ln -sf "$prefix/$name" "/usr/local/$name"
done
ldconfig
echo "toolchain: GCC $(/usr/local/bin/g++ -dumpfullversion) and $(/usr/local/bin/cmake --version | head -n 1) are in /usr/local/bin"
