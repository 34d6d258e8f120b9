#!/usr/bin/env bash
# Makes all files of a release on an amd64 Debian machine, and prints their paths: a Debian package, a tarball and an image archive
# for amd64 and for arm64, the Helm chart, the source, and SHA256SUMS. Nothing is published. See docs/internals/releasing.md.
#
#   release.sh [--out DIR] [--from BUILD]... [--name IMAGE] [--base IMAGE] [--builder docker|podman|buildah] [--without images|chart]...
#
# --out: a new or empty directory (build/kronika-VERSION). --from: packs only these build trees, without compiling.
# --name: the images' repository (kronika). --base, --builder: as in image.sh. --without images also leaves out the chart.
# Exit codes: 0 done, 1 failed, 2 usage.
set -euo pipefail
umask 022
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
version="$(sed -n 's/^project(kronika VERSION \([^ ]*\).*/\1/p' "$root/CMakeLists.txt")"
out="$root/build/kronika-$version" name=kronika builds=() image_options=() images=true chart=true

say() { echo "release: $*" >&2; }
die() { say "$@"; exit 1; }
help() { sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
usage() { say "$@"; help >&2; exit 2; }

while (($#)); do
  case $1 in
    -h | --help) help; exit 0 ;;
    --out | --from | --name | --base | --builder | --without) [[ -n ${2:-} ]] || usage "$1 needs a value" ;;&
    --out) out=$(realpath -m "$2") ;;
    --from) builds+=("$2") ;;
    --name) [[ ${2##*/} != *:* ]] || usage "--name takes no tag; the tag is the version"; name=$2 ;;
    --base | --builder) image_options+=("$1" "$2") ;;
    --without)
      [[ $2 == images || $2 == chart ]] || usage "--without needs images or chart"
      chart=false
      [[ $2 == chart ]] || images=false ;;
    *) usage "unknown argument '$1'" ;;
  esac
  shift 2
done

# Before the compilers start, which take long.
check_prerequisites() {
  local changes
  [[ ! -e $out || -z $(ls -A "$out") ]] || die "$out is not empty; remove it, or name another directory with --out"
  ! $chart || command -v helm >/dev/null || die "the chart needs the program helm; install it, or pass --without chart"
  changes="$(git -C "$root" status --porcelain)" || die "a release is made from a git clone"
  if ((${#builds[@]} == 0)); then
    [[ -z $changes ]] || die "the work tree has changes that the source archive would lack; commit them first"
    [[ $(uname -m) == x86_64 ]] || die "only an amd64 machine builds both architectures; use deploy/package.sh, then --from build/package"
    "$root/deploy/arm64/sysroot.sh"
  fi
}

# add_architecture BUILD PACKAGE_OPTION...
add_architecture() {
  local build=$1 files architecture more=()
  files="$("$root/deploy/package.sh" --out "$stage" "${@:2}")"
  architecture="$(dpkg-deb --field "${files%%$'\n'*}" Architecture)"
  [[ $packed != *" $architecture"* ]] || die "$build is a second build for $architecture; pass one --from for each architecture"
  packed+=" $architecture"
  $images || return 0
  ! $chart || more=(--chart "$stage")
  # Not compressed, since Debian 12's Buildah could not load it then.
  "$root/deploy/image.sh" --from "$build" --tag "$name:$version" --save "$stage/kronika-$version-image-$architecture.tar" \
    "${image_options[@]}" "${more[@]}" >/dev/null || die "no image for $architecture, see above; --without images makes the other files"
}

check_prerequisites
mkdir -p "$(dirname "$out")"
stage="$(mktemp -d "$out.XXXXXX")" packed=""
trap 'rm -rf "$stage"' EXIT
for build in "${builds[@]}"; do add_architecture "$build" --from "$build"; done
if ((${#builds[@]} == 0)); then
  # arm64 first: its build is incremental, so a missing builder costs no second one, and the tag is left on the machine's own image.
  add_architecture "$root/build/arm64" --arch arm64
  add_architecture "$root/build/package"
fi
git -C "$root" archive --prefix="kronika-$version/" --output="$stage/kronika-$version-source.tar.gz" HEAD
sums="$(cd "$stage" && sha256sum -- *)"
echo "$sums" >"$stage/SHA256SUMS"
chmod 755 "$stage"
mv -T "$stage" "$out"
printf '%s\n' "$out"/*
