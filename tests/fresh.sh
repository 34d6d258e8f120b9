#!/usr/bin/env bash
# A fresh machine: deploy/quickstart.sh and tests/run.sh in a debootstrap chroot that holds nothing but the base system and a
# clone of this repository's last commit. Root only, otherwise it says so and skips. Ends with each step's minutes, CPU minutes and
# goal on two cores. After the quickstart tests/run.sh finds the release built; with --only tests it begins with nothing.
#
#   fresh.sh [--only quickstart|tests] [--suite NAME] [--dir DIR] [--keep] [--reuse DIR] [--ccache DIR] [LAYER...]
#
# LAYER: only these layers of tests/run.sh. --suite: another release than this machine's, such as trixie for Debian 13.
# --reuse: a folder that --keep has left; its packages and compiler cache stay, and the clone is new.
# --dir: where a new folder for the chroot is made (/var/tmp); its file system must allow devices and programs. --keep: do not
# delete that. --ccache: share that directory of ccache with the chroot; not what a newcomer has, for trying this script.
# GCC and CMake come from deploy/toolchain.sh. Node.js and micromamba, and for the tests Python, Go, Java and Maven, are this machine's.
# Packages come from where this machine's apt gets them. Proc and dev are mounted in a mount namespace of the script's own, whose
# process namespace ends everything that was started in it. Exit codes: 0 passed, 1 failed, 2 usage, 77 skipped.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
only="" dir=/var/tmp keep=false ccache="" reuse="" layers=()
# shellcheck source=/dev/null
own_suite="$(. /etc/os-release && echo "$VERSION_CODENAME")"
suite=$own_suite

say() { echo "fresh: $*"; }
skip() { say "skipped: $*"; exit 77; }
usage() { sed -n '2,14s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }

arguments=("$@")
while (($#)); do
  case $1 in
    --only) [[ ${2:-} == quickstart || ${2:-} == tests ]] || usage; only=$2; shift ;;
    --dir) [[ ${2:-} == /* ]] || usage; dir=$2; shift ;;
    --ccache) [[ -d ${2:-} ]] || usage; ccache=$2; shift ;;
    --suite) [[ ${2:-} =~ ^[a-z]+$ ]] || usage; suite=$2; shift ;;
    --reuse) [[ ${2:-} == /* && -e $2/root/etc/os-release ]] || usage; reuse=$2 keep=true; shift ;;
    --keep) keep=true ;;
    -*) usage ;;
    *) layers+=("$1") ;;
  esac
  shift
done
((EUID == 0)) || skip "only root can make a chroot"
command -v debootstrap >/dev/null || skip "not installed: debootstrap"
command -v unshare >/dev/null || skip "not installed: unshare"
command -v micromamba >/dev/null || skip "not installed: micromamba, which gets GCC 16 and CMake 4.4"

# From here on in namespaces of its own: whatever ends this script ends its mounts and its processes.
if [[ -z ${KRONIKA_FRESH_INSIDE:-} ]]; then
  dir="${reuse:-$(mktemp -d -p "$dir" kronika-fresh.XXXXXX)}"
  code=0
  KRONIKA_FRESH_INSIDE="$dir" unshare --mount --pid --fork --kill-child --propagation private --mount-proc \
    "${BASH_SOURCE[0]}" "${arguments[@]}" || code=$?
  # The mounts are gone with their namespace; --one-file-system is for the day on which they are not.
  if $keep; then say "kept: $dir"; else rm -rf --one-file-system "$dir"; fi
  exit "$code"
fi
dir=$KRONIKA_FRESH_INSIDE
chroot="$dir/root"

# What lets apt, Maven and npm reach their servers from here works in the chroot, too.
copy_settings() {
  local path apt=(/etc/apt/apt.conf{,.d})
  # Another release keeps the source and the keys that debootstrap gave it.
  if [[ $suite == "$own_suite" ]]; then
    rm -rf "$chroot/etc/apt/sources.list"
    apt=(/etc/apt /usr/share/keyrings)
  fi
  for path in "${apt[@]}" /usr/local/share/ca-certificates /etc/ssl/certs/java /etc/resolv.conf /etc/hosts \
    "$HOME/.npmrc" "$HOME/.condarc" "$HOME/.m2/settings.xml"; do
    [[ ! -e $path ]] || (cd / && cp -rL --parents ".$path" "$chroot")
  done
}

make_chroot() {
  say "the base system of $suite"
  if [[ -n $reuse ]]; then
    grep -qx "VERSION_CODENAME=$suite" "$chroot/etc/os-release" || { say "$reuse is not $suite; name its release with --suite"; exit 2; }
    rm -rf "$chroot/kronika" "$chroot/lent"
  else
    "$root/tests/base_system.sh" "$suite" "$chroot" ca-certificates || { say "debootstrap failed"; exit 1; }
  fi
  copy_settings
  git clone -q --no-hardlinks "$root" "$chroot/kronika"
  # The root of a mount, as on a machine: the test of power cuts makes mounts of its own from there.
  mount --bind "$chroot" "$chroot"
  mount -t proc proc "$chroot/proc"
  mount --rbind /dev "$chroot/dev"
  mount -t sysfs sysfs "$chroot/sys"  # writable, since tests set the cache mode of their loop devices
  mount -t tmpfs tmpfs "$chroot/tmp"
  if [[ -n $ccache ]]; then
    mkdir -p "$chroot/root/.cache/ccache"
    mount --bind "$ccache" "$chroot/root/.cache/ccache"
  fi
  inside update-ca-certificates >/dev/null 2>&1
}

# lend PROGRAM INSTALLATION: mounts that folder or file read-only below /lent, and puts the program on the PATH.
lend() {
  local place="/lent/${1##*/}"
  if [[ -d $2 ]]; then mkdir -p "$chroot$place"; else install -D /dev/null "$chroot$place"; fi
  mount --bind -o ro "$2" "$chroot$place"
  mkdir -p "$chroot/lent/bin"
  ln -s "$place${1#"$2"}" "$chroot/lent/bin/${1##*/}"
}

lend_programs() {
  local path name
  for name; do
    path="$(realpath -e "$(command -v "$name")" 2>/dev/null)" || { say "there is no $name; what needs it is left out"; continue; }
    case $name in
      node | micromamba) lend "$path" "$path" ;;
      *) lend "$path" "${path%/bin/*}" ;;
    esac
    [[ ${path##*/} == "$name" ]] || mv "$chroot/lent/bin/${path##*/}" "$chroot/lent/bin/$name"
  done
}

lend_test_tools() {
  local python path
  python="python$(<"$root/.python-version")"
  path="$("$python" -c 'import sys; print(sys.base_prefix)')"
  lend "$path/bin/$python" "$path"
  lend_programs go java keytool mvn
}

inside() {
  local variables=(HOME=/root LANG=C.UTF-8 TERM=dumb PATH=/lent/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin) name
  variables+=(NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt)  # Only Debian's Node.js reads it by itself.
  for name in http_proxy https_proxy no_proxy; do [[ -z ${!name:-} ]] || variables+=("$name=${!name}"); done
  chroot "$chroot" /usr/bin/env -i "${variables[@]}" "$@"
}

# Ticks of CPU of all that has ended here. This script is process 1 of its namespace, so the brokers that nobody waits for count, too.
cpu_ticks() { awk '{print $16 + $17}' "/proc/$$/stat"; }

rows=()
# step NAME GOAL_SECONDS COMMAND
step() {
  local name=$1 goal=$2 begin=$SECONDS ticks code=0
  ticks=$(cpu_ticks)
  say "$name"
  inside bash -c "cd /kronika && $3" </dev/null || code=$?
  rows+=("$(awk -v name="$name" -v seconds=$((SECONDS - begin)) -v cpu=$((($(cpu_ticks) - ticks) / $(getconf CLK_TCK))) -v goal="$goal" \
    'BEGIN {printf "%-22s %7.1f %11.1f %6.1f%s", name, seconds / 60, cpu / 60, goal / 60, (seconds > goal ? "  OVER" : "")}')")
  ((code == 0)) || { say "$name: exit code $code"; exit 1; }
}

print_rows() {
  printf '%-22s %7s %11s %6s\n' "step on $(nproc) cores" minutes "CPU minutes" goal
  printf '%s\n' "${rows[@]}"
}

make_chroot
lend_programs micromamba node npm
inside /kronika/deploy/toolchain.sh
trap print_rows EXIT
# After a compile error the other units are still compiled, so that one run shows all that another compiler refuses.
[[ $only == tests ]] || step "deploy/quickstart.sh" 600 "./deploy/quickstart.sh && ./deploy/cluster.sh stop ||
  { test ! -e build/release/build.ninja || ninja -C build/release -k 0 kronika; false; }"
if [[ $only != quickstart ]]; then
  lend_test_tools
  step "tests/run.sh" 2700 "./tests/run.sh ${layers[*]}"
  step "a changed line" 90 "echo 'static_assert(true);' >>broker/partition/leader_append.cc &&
    cmake --build --preset dev --target unit_broker && build/dev/tests/unit_broker --gtest_filter='ReplicaTest.*'"
fi
[[ ${rows[*]} != *OVER* ]] || say "a step took longer than its goal"
say "passed on $(date -u +%Y-%m-%d) at commit $(git -C "$root" rev-parse --short=12 HEAD), $suite"
