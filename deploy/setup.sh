#!/usr/bin/env bash
# Installs what building Kronika needs, and with --tests also what its tests need, from the distribution's
# own packages (Debian 12, Debian 13, Ubuntu 24.04). GCC 16 and CMake 4.4 must be there. With --client also kcat, a stock client.
# With --tests it ends with tests/fetch.sh, which gets what no distribution has, through the tools that CONTRIBUTING.md lists.
# With --cross also the emulator for arm64, and with --image Buildah. --list-libraries only prints the libraries' packages.
#
#   deploy/setup.sh [--client] [--tests] [--cross] [--image] | --list-libraries
#
# Safe to repeat: what is there is left alone, and when nothing is missing it takes a fraction of a second and
# neither needs root nor the network. Missing packages are installed with apt-get, through sudo unless root.
# A package that this distribution does not have is an error when the build needs it, and a printed notice when
# only some tests do: those tests then skip with that reason. Exit codes: 0 ready, 1 not ready, 2 usage.
set -euo pipefail

# One line is one need: alternatives are separated by '|', the first one that the distribution offers is taken.
# 'package=command' counts as there when the command is, wherever it came from.
build_needs="
  libc6-dev libgcc-12-dev|libgcc-14-dev binutils ninja-build=ninja ccache=ccache pkg-config|pkgconf git=git python3=python3
  libboost1.81-dev|libboost-dev
  libgrpc++-dev libabsl-dev libprotobuf-dev libprotoc-dev protobuf-compiler=protoc protobuf-compiler-grpc
  librocksdb-dev liburing-dev libyaml-cpp-dev libspdlog-dev libfmt-dev libcli11-dev nlohmann-json3-dev
  libisal-dev libzstd-dev liblz4-dev libsnappy-dev zlib1g-dev libssl-dev libjose-dev libjansson-dev libre2-dev libjemalloc-dev
  libcurl4-openssl-dev libpugixml-dev libvalijson-dev libutfcpp-dev libkrb5-dev libzookeeper-st-dev ca-certificates
"
test_needs="
  libgtest-dev librapidcheck-dev libbenchmark-dev librdkafka-dev
  clang-22=clang++-22 libclang-rt-22-dev clang-tidy-22=clang-tidy-22 clang-format-22=clang-format-22 llvm-22
"
cross_needs="qemu-user-static"
image_needs="buildah=buildah"
client_needs="kcat|kafkacat=kcat"
# Tests that miss one of these skip, and say so. Without mold they are linked more slowly.
optional_needs="
  $client_needs python3-kafka
  haproxy xfsprogs btrfs-progs bindfs strace=strace curl=curl jq=jq binutils=strings
  iproute2=ip nftables=nft vde-switch|vde2=vde_switch vde-wirefilter|vde2=wirefilter
  debootstrap buildah umoci runc=runc
  krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit python3-gssapi
  json-schema-test-suite python3-snappy python3-lz4 python3-zstandard python3-venv shellcheck=shellcheck
  chromium=chromium chromium-driver=chromedriver zsh=zsh fish=fish man-db=man mold=mold
"

say() { echo "setup: $*"; }
die() { echo "setup: $*" >&2; exit 1; }

list_libraries() {
  local need
  for need in $build_needs $test_needs; do [[ $need != *-dev || $need == libclang* ]] || echo "$need"; done
}

with_tests=false with_client=false with_cross=false with_image=false
for argument in "$@"; do
  case $argument in
    --tests) with_tests=true ;;
    --client) with_client=true ;;
    --cross) with_cross=true ;;
    --image) with_image=true ;;
    --list-libraries) list_libraries; exit 0 ;;
    -h | --help) sed -n '2,12s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; exit 0 ;;
    *) echo "setup: unknown argument '$argument'; usage: deploy/setup.sh [--client] [--tests] [--cross] [--image]" >&2; exit 2 ;;
  esac
done

command -v dpkg-query >/dev/null && command -v apt-get >/dev/null ||
  die "this is not a Debian or Ubuntu system; the packages wanted are: $build_needs"

require() {  # tool, version, command that prints the installed one
  local found
  found="$("${@:3}" 2>/dev/null | grep -o -m 1 '[0-9][0-9.]*')" || found=""
  dpkg --compare-versions "${found:-0}" ge "$2" ||
    die "Kronika needs $1 $2 or newer on the PATH, and found ${found:-none}; deploy/toolchain.sh installs it"
}
require GCC 16 g++ -dumpfullversion
require CMake 4.4 cmake --version

installed=" $(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' 2>/dev/null | sed -n 's/^ii *//p' | tr '\n' ' ') "
is_there() {
  local packages=${1%%=*} wanted=${1#*=} alternative
  [[ $1 == *=* ]] && command -v "$wanted" >/dev/null && return 0
  for alternative in ${packages//|/ }; do
    [[ $installed == *" $alternative "* ]] && return 0
  done
  return 1
}

missing=()
collect() {
  local need
  for need in $1; do is_there "$need" || missing+=("$2:$need"); done
}
collect "$build_needs" required
if $with_cross; then collect "$cross_needs" required; fi
if $with_image; then collect "$image_needs" required; fi
if $with_client && ! $with_tests; then collect "$client_needs" optional; fi
if $with_tests; then
  collect "$test_needs" required
  collect "$optional_needs" optional
fi
# What the tests need and no distribution has; it says itself what it could not get.
finish() {
  say "$1"
  ! $with_tests || "$(dirname "${BASH_SOURCE[0]}")/../tests/fetch.sh" || exit 1
  exit 0
}
((${#missing[@]} > 0)) || finish "nothing to install"

as_root=()
if ((EUID != 0)); then
  command -v sudo >/dev/null || die "needs root or sudo to install: ${missing[*]#*:}"
  as_root=(sudo)
fi
apt() { "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y "$@" </dev/null; }

say "reading the package lists"
apt update >/dev/null || say "could not refresh the package lists; trying with those at hand"

# One call for all packages: where apt keeps no cache, as in most container images, each call takes a second.
candidates=()
for entry in "${missing[@]}"; do
  need=${entry#*:} packages=${need%%=*}
  IFS='|' read -ra alternatives <<<"$packages"
  candidates+=("${alternatives[@]}")
done
offered=" $(LC_ALL=C apt-cache policy "${candidates[@]}" 2>/dev/null |
  awk '/^[^ ].*:$/ {name = substr($1, 1, length($1) - 1)} /^ +Candidate: [^(]/ {printf "%s ", name}') "

chosen=()
for entry in "${missing[@]}"; do
  kind=${entry%%:*} need=${entry#*:} packages=${need%%=*} choice=""
  for alternative in ${packages//|/ }; do
    if [[ $offered == *" $alternative "* ]]; then choice=$alternative; break; fi
  done
  if [[ -n $choice ]]; then
    chosen+=("$choice")
  elif [[ $kind == required ]]; then
    die "this distribution has no package $packages, which is needed"
  else
    say "this distribution has no package $packages; what uses it is skipped"
  fi
done

if ((${#chosen[@]} > 0)); then
  say "installing ${chosen[*]}"
  apt install --no-install-recommends "${chosen[@]}" || die "apt-get could not install the packages above"
fi
finish "ready"
