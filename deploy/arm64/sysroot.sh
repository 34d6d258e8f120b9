#!/usr/bin/env bash
# Prepares a Debian machine for cross-building: installs qemu, and puts conda-forge's cross compiler (through micromamba) and this
# release's arm64 libraries into ~/.cache/kronika-systems. The machine's own libraries and dpkg's architectures stay as they are.
# Safe to repeat; the sysroot is replaced when Debian has updated one of its packages. It gets four files of its own:
#
#   compiler  a link to the cross compiler's programs
#   run       `run PROGRAM ARGUMENT...` runs an arm64 program under qemu
#   owners    the package of each library, in the form of `dpkg-query --search`
#   packages  the package files that it was made from
set -euo pipefail
umask 022
deploy="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
sysroot="$HOME/.cache/kronika-systems/arm64-sysroot"
gcc=15 # the newest that conda-forge has
compiler="${sysroot%/*}/arm64-gcc-$gcc"

say() { echo "sysroot: $*" >&2; }
die() { say "$@"; exit 1; }

# The machine's sources, with empty state and without the hooks that maintain the machine's own caches.
configure_apt() {
  mkdir -p "$work"/{lists,archives}/partial
  touch "$work/status"
  cat >"$work/apt.conf" <<TEXT
#clear APT::Architectures;
#clear APT::Update;
#clear Acquire::IndexTargets::deb::DEP-11;
APT { Architecture "arm64"; Architectures { "arm64"; }; Install-Recommends "false"; };
Acquire::Languages "none";
Dir::State { lists "$work/lists"; status "$work/status"; extended_states "$work/extended_states"; };
Dir::Cache "$work";
Dir::Cache::pkgcache "pkgcache.bin";
TEXT
}
apt() { apt-get -c "$work/apt.conf" -qq "$@" </dev/null; }

unpack_into() {
  local tree=$1 file name link target
  mkdir -p "$tree/usr/lib"
  ln -s usr/lib "$tree/lib"
  for file in "$work"/archives/*.deb; do
    name=${file##*/}
    # With today's time stamps, so that an existing build tree notices new headers.
    dpkg-deb --fsys-tarfile "$file" | tar -C "$tree" -xv --touch --keep-directory-symlink --no-same-owner |
      sed -n "/\.so/s/^\./${name%%_*}: /p" >>"$tree/owners"
  done
  # qemu prefers each path that exists here to the machine's, and absolute links would lead out of the sysroot.
  rm -rf "${tree:?}"/{bin,etc,sbin,var}
  while read -r link target; do
    ln -sfnr "$tree$target" "$tree/$link"
  done < <(find "$tree" -type l -lname '/*' -printf '%P %l\n')
  ln -s "$compiler/bin" "$tree/compiler"
  # Programs need the C++ library of their compiler, which is newer than Debian's.
  for name in libstdc++.so.6 libgcc_s.so.1; do
    cp --remove-destination "$("$compiler/bin/aarch64-conda-linux-gnu-g++" -print-file-name=$name)" \
      "$tree/usr/lib/aarch64-linux-gnu/$name"
  done
  # Snappy's files for CMake have absolute paths, too.
  sed -i "s|\"/usr|\"$sysroot/usr|" "$tree"/usr/lib/*/cmake/Snappy/*.cmake
  # qemu's default CPU has pointer authentication, which is slow to emulate.
  cat >"$tree/run" <<TEXT
#!/bin/sh
exec qemu-aarch64-static -cpu "\${QEMU_CPU:-neoverse-n1}" -L "$sysroot" "\$@"
TEXT
  chmod +x "$tree/run"
}

(($# == 0)) || { sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
[[ $(uname -m) != aarch64 ]] || die "this machine is arm64 itself; deploy/package.sh builds for it without a sysroot"
"$deploy/setup.sh" --cross >&2
mkdir -p "${sysroot%/*}"
exec 9>"$sysroot.lock"
flock 9
if [[ ! -d $compiler/conda-meta ]]; then
  command -v micromamba >/dev/null || die "micromamba is not on the PATH; it gets the cross compiler from conda-forge"
  micromamba create -q -y -p "$compiler" --override-channels -c conda-forge "gxx_impl_linux-aarch64=$gcc" >&2
  # Every program would search this folder for its libraries, on any machine.
  sed -i 's/ *%{!static:-rpath [^}]*}//' "$compiler"/lib/gcc/*/*/specs
  rm -rf "$sysroot"
fi
work="$(mktemp -d)"
trap 'rm -rf "$work" "$sysroot.new"' EXIT
chmod 755 "$work"  # apt downloads as a user of its own
configure_apt
apt update || say "could not read every package list; trying with the others"
mapfile -t needs < <("$deploy/setup.sh" --list-libraries)
needs+=(protobuf-compiler-grpc)  # gRPC's files for CMake check that it exists
packages="$(apt satisfy --print-uris "${needs[@]}" | cut -d ' ' -f 2 | sort)" ||
  die "apt's sources do not offer these libraries for arm64; cross-building needs Debian and access to its mirror"
[[ ! -e $sysroot/packages || $(<"$sysroot/packages") != "$packages" ]] || exit 0

say "unpacking $(wc -l <<<"$packages") packages into $sysroot"
apt satisfy --download-only "${needs[@]}"
rm -rf "$sysroot.new"
unpack_into "$sysroot.new"
echo "$packages" >"$sysroot.new/packages"
rm -rf "$sysroot"
mv "$sysroot.new" "$sysroot"
