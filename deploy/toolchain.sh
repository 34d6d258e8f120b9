#!/usr/bin/env bash
# For a distribution whose own are older: installs GCC 16 and CMake 4.4 from conda-forge into /opt/kronika-toolchain, and makes them
# this machine's default in /usr/local. They build against the distribution's libraries. Needs root, and micromamba on the PATH.
#
#   toolchain.sh
#
# Safe to repeat. All programs then load GCC 16's C++ library, which is compatible with older ones. To undo it, delete that folder, the
# links to it in /usr/local/bin, and /etc/ld.so.conf.d/00-kronika.conf, and run ldconfig. Exit codes: 0 done, 1 failed, 2 usage.
set -euo pipefail
umask 022
prefix=/opt/kronika-toolchain

die() { echo "toolchain: $*" >&2; exit 1; }
(($# == 0)) || { sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
((EUID == 0)) || die "only root can install into $prefix"
command -v micromamba >/dev/null || die "micromamba is not on the PATH; see https://mamba.readthedocs.io"

machine="$(uname -m)"
platform="linux-${machine/x86_64/64}"
for name in gcc g++ cc c++ gcc-ar gcc-ranlib cmake ctest; do
  [[ ! -e /usr/local/bin/$name || $(readlink "/usr/local/bin/$name") == "$prefix"/* ]] ||
    die "/usr/local/bin/$name belongs to another installation; remove it first"
done

# Apart from each other: the linker searches the compiler's folder, and CMake brings an OpenSSL and a libcurl of its own.
get() { micromamba create -q -y -p "$prefix/$1" --override-channels -c conda-forge "$2"; }
gcc="$prefix/gcc/bin/$machine-conda-linux-gnu"
[[ -x $gcc-g++ ]] || get gcc "gxx_impl_$platform=16"
[[ -x $prefix/cmake/bin/cmake ]] || get cmake cmake=4.4
# Every program would search conda's libraries first, on any machine.
sed -i 's/ *%{!static:-rpath [^}]*}//' "$prefix"/gcc/lib/gcc/*/*/specs

mkdir -p "$prefix"/{bin,lib}
for name in gcc g++ cc c++; do
  # By themselves they would read conda's glibc, and none of the distribution's libraries.
  printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$gcc-$name" >"$prefix/bin/$name"
  chmod +x "$prefix/bin/$name"
  touch -r "$gcc-$name" "$prefix/bin/$name"  # ccache knows a compiler by this time
done
for name in gcc-ar gcc-ranlib; do ln -sf "$gcc-$name" "$prefix/bin/$name"; done
ln -sf "$prefix"/cmake/bin/{cmake,ctest} "$prefix/bin/"
ln -sf "$prefix"/bin/* /usr/local/bin/
cp -u "$prefix"/gcc/lib/{libstdc++.so.6,libgcc_s.so.1} "$prefix/lib/"
echo "$prefix/lib" >/etc/ld.so.conf.d/00-kronika.conf
ldconfig
echo "toolchain: GCC $(/usr/local/bin/g++ -dumpfullversion) and $(/usr/local/bin/cmake --version | head -n 1) are in /usr/local/bin"
