#!/usr/bin/env bash
# Makes a Debian package and a tarball that runs from any folder, and prints their paths. Both bring their libraries, and need a
# glibc that is as new as this machine's: 2.36 on Debian 12.
#
#   package.sh [--out DIR] [--from BUILD | --arch arm64]
#
# --out: where the two files go (build/packages). --from: a build tree that is taken as it is; without it, missing packages are
# installed and build/package is built twice: a load on the first program guides the compiler for the second.
# --arch arm64: on another architecture, cross-builds build/arm64, once and without a profile.
# Exit codes: 0 done, 1 failed, 2 usage.
set -euo pipefail
umask 022
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
parts="$root/deploy/package" out="$root/build/packages" build="" architecture=""

# glibc belongs to the machine, with its loader.
glibc='^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so'
# The .deb takes libcurl, Kerberos and these from the distribution, and so gets their security updates. `control` names their packages.
# libstdc++ is not among them: the compiler may be newer than the distribution's.
distribution='^lib(ssl|crypto|z)\.so'

say() { echo "package: $*" >&2; }
die() { say "$@"; exit 1; }
help() { sed -n '2,10s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
usage() { say "$@"; help >&2; exit 2; }

while (($#)); do
  case $1 in
    -h | --help) help; exit 0 ;;
    --out) [[ -n ${2:-} ]] || usage "--out needs a folder"; out=$2; shift 2 ;;
    --from) [[ -n ${2:-} ]] || usage "--from needs a folder"; build=$2; shift 2 ;;
    --arch) [[ ${2:-} == arm64 ]] || usage "--arch needs arm64; leave it out for this machine's architecture"; architecture=$2; shift 2 ;;
    *) usage "unknown word '$1'" ;;
  esac
done
[[ -z $build || -z $architecture ]] || usage "--from takes the architecture of its build tree; leave --arch out"

# build_with PHASE: see deploy/cmake/pgo.cmake.
build_with() {
  (cd "$root" && cmake --preset package -DKRONIKA_PGO="$1" >/dev/null && cmake --build --preset package --target kronika >&2)
}

build_optimized() {
  local python
  python="python$(<"$root/.python-version")"
  command -v "$python" >/dev/null || die "the training needs $python on the PATH"
  mkdir -p "$root/build"
  exec 9>"$build.lock"
  flock -n 9 || die "another package.sh builds in $build; wait for its end"
  say "step 1 of 3: building a program that counts its branches"
  rm -rf "$build"  # counts of other code would be added to the new ones
  build_with generate
  say "step 2 of 3: loading three brokers of it for half a minute"
  unset "${!KRONIKA_@}"  # they would give these brokers the directories and logins of the user's own
  KRONIKA_BIN="$build/kronika" "$python" "$parts/train.py" >&2 ||
    die "the training failed, see above; --from build/release packs the quickstart's program without it"
  say "step 3 of 3: building the program by these counts"
  build_with use
}

# Sets what depends on the build tree's architecture. A cross-built tree has a sysroot; see deploy/arm64/sysroot.sh.
describe_target() {
  sysroot="$(sed -n 's/^CMAKE_SYSROOT:PATH=//p' "$build/CMakeCache.txt")"
  objcopy="$(sed -n 's/^CMAKE_OBJCOPY:FILEPATH=//p' "$build/CMakeCache.txt")"
  if [[ -n $sysroot ]]; then
    architecture=arm64 machine=aarch64 emulator=("$sysroot/run")
  else
    architecture="$(dpkg --print-architecture)" machine="$(uname -m)" emulator=()
  fi
}

# The project's version and the time of the commit, so that apt takes a later commit for an upgrade.
version_of_source() {
  local release commit=""
  release="$("${emulator[@]}" "$build/kronika" version | awk 'NR == 1 {print $2}')"
  [[ ! -e $root/.git ]] || commit="$(TZ=UTC git -C "$root" log -1 --date=format-local:%Y%m%d%H%M%S --format=+git%cd.%h)"
  echo "$release$commit"
}

# libraries [NAME...]: those that the program links, and those that it loads later with their own, as ldd prints them.
libraries() {
  "${emulator[@]}" "$sysroot$(readelf -p .interp "$build/kronika" | grep -o '/.*')" --preload "$*" --list "$build/kronika" | grep ' => '
}

# install_into PREFIX LEFT_OUT [LOADED...]: the program with each library whose name does not match, and that library's licence.
install_into() {
  local prefix=$1 left_out=$2 name path owners listed packages="" package
  # One question for all: dpkg compares each pattern with every file of the machine.
  if [[ -n $sysroot ]]; then owners="$(<"$sysroot/owners")"; else owners="$(dpkg-query --search '*/lib*.so*' | sed '/^diversion /d')"; fi
  cmake --install "$build" --prefix "$prefix" >/dev/null
  # Not stripped: the stack trace of a crash takes its files and lines from the program.
  "$objcopy" --compress-debug-sections=zlib "$prefix/bin/kronika"
  install -D -m 644 /usr/share/doc/libgcc-s1/copyright "$prefix/share/doc/kronika/licences/gcc"  # for libbacktrace
  for name in valijson utfcpp; do  # these have only headers
    install -m 644 "$sysroot/usr/share/doc/lib$name-dev/copyright" "$prefix/share/doc/kronika/licences/$name"
  done
  listed="$(libraries "${@:3}")"
  for name in "${@:3}"; do [[ $listed == *"$name => "* ]] || die "$name is not installed; deploy/setup.sh installs it"; done
  while read -r name _ path _; do
    [[ ! ${name##*/} =~ $left_out ]] || continue
    install -D -m 644 "$sysroot$path" "$prefix/lib/kronika/$name"
    # Those of a GCC from outside the distribution can have ten times their size in debug information.
    [[ ! $name =~ ^lib(stdc\+\+|gcc_s)\.so ]] || "$objcopy" --strip-debug "$prefix/lib/kronika/$name"
    packages+="$(awk -F / -v name="$name" '$NF == name {sub(/[:,].*/, ""); print; found = 1} END {exit !found}' <<<"$owners") " ||
      die "$path belongs to no package of the distribution, so its licence is unknown"
  done <<<"$listed"
  for package in $packages; do
    install -D -m 644 "$sysroot/usr/share/doc/$package/copyright" "$prefix/share/doc/kronika/licences/$package"
  done
}

make_tarball() {
  local name="kronika-$version"
  install_into "$stage/$name" "$glibc" libcurl.so.4 libgssapi_krb5.so.2 libzookeeper_st.so.2
  install -m 644 "$parts/kronika.service" "$stage/$name/share/kronika/"
  tar -C "$stage" --owner=0 --group=0 --sort=name -czf "$stage/$name-linux-$machine.tar.gz" "$name"
}

make_deb() {
  local tree="$stage/deb"
  install_into "$tree/usr" "$glibc|$distribution"
  install -D -m 644 -t "$tree/usr/lib/systemd/system" "$parts/kronika.service"
  install -D -m 644 -t "$tree/etc/kronika" "$parts/kronika.yaml"
  install -D -m 644 "$parts/logrotate" "$tree/etc/logrotate.d/kronika"
  install -m 644 "$parts/copyright" "$tree/usr/share/doc/kronika/"
  gzip -9n "$tree"/usr/share/man/man1/*
  install -D -m 755 -t "$tree/DEBIAN" "$parts"/{postinst,prerm,postrm}
  (cd "$tree" && find etc -type f -printf '/%p\n' >DEBIAN/conffiles && find usr -type f -exec md5sum {} + >DEBIAN/md5sums)
  sed -e "s/@VERSION@/$version/" -e "s/@ARCHITECTURE@/$architecture/" -e "s/@KIB@/$(du -sk "$tree" | cut -f 1)/" \
    -e "s/@GLIBC@/$(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2)/" "$parts/control" >"$tree/DEBIAN/control"
  dpkg-deb --root-owner-group -Zzstd -z9 --build "$tree" "$stage" >/dev/null
}

mkdir -p "$out" || die "the folder $out cannot be made"
if [[ -n $architecture && $architecture != "$(dpkg --print-architecture)" ]]; then
  build="$root/build/arm64"
  "$root/deploy/arm64/sysroot.sh"
  (cd "$root" && cmake --preset arm64 >/dev/null && cmake --build --preset arm64 --target kronika >&2)
elif [[ -z $build ]]; then
  say "this builds the program twice, for profile-guided optimisation: about 40 minutes on two cores"
  say "the quick way, after deploy/quickstart.sh: deploy/package.sh --from build/release packs that program without compiling"
  build="$root/build/package"
  "$root/deploy/setup.sh" >&2
  build_optimized
fi
[[ -x $build/kronika ]] || die "$build has no program kronika; leave --from out to build it"
[[ -e $build/services/console/node_modules/preact ]] ||
  say "this build lacks the console's page; docs/reference/console.md says how to get it"
describe_target
version="$(version_of_source)"
stage="$(mktemp -d)"
trap 'rm -rf "$stage"' EXIT
say "packing kronika $version"
make_deb
make_tarball
for file in "$stage"/*.deb "$stage"/*.tar.gz; do
  mv "$file" "$out/"
  echo "$out/${file##*/}"
done
