#!/usr/bin/env bash
# Makes a container image from the tarball of deploy/package.sh, and prints its name; see docs/start/containers.md.
#
#   image.sh [--tag NAME] [--from BUILD] [--base IMAGE] [--builder docker|podman|buildah] [--chart DIR] [--save FILE]
#
# --tag: the image's name (kronika:local). --from: a build tree to use without rebuilding, as in package.sh.
# --base: an image with bash and a glibc as new as this machine's (default: the image of this machine's distribution).
#   {arch} in its name stands for amd64 or arm64.
# --builder: by default the first of the three that works. --chart: also packs the Helm chart, for that image, into this directory.
# --save: also writes the image to an archive for `docker load`. The image has the architecture of the build tree.
# Exit codes: 0 done, 1 failed, 2 usage.
set -euo pipefail
umask 022
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
parts="$root/deploy/image" tag=kronika:local base="" builders=(docker podman buildah) from=() chart="" archive=""

say() { echo "image: $*" >&2; }
die() { say "$@"; exit 1; }
help() { sed -n '2,11s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
usage() { say "$@"; help >&2; exit 2; }

while (($#)); do
  case $1 in
    -h | --help) help; exit 0 ;;
    --tag) [[ -n ${2:-} ]] || usage "--tag needs a name"; tag=$2 ;;
    --from) [[ -n ${2:-} ]] || usage "--from needs a directory"; from=(--from "$2") ;;
    --chart) [[ -n ${2:-} ]] || usage "--chart needs a directory"; chart=$2 ;;
    --save) [[ -n ${2:-} ]] || usage "--save needs a file"; archive=$2 ;;
    --base) [[ -n ${2:-} ]] || usage "--base needs an image"; base=$2 ;;
    --builder) [[ ${2:-} =~ ^(docker|podman|buildah)$ ]] || usage "--builder needs docker, podman or buildah"; builders=("$2") ;;
    *) usage "unknown argument '$1'" ;;
  esac
  shift 2
done

working_builder() {
  local each
  for each in "${builders[@]}"; do
    if "$each" info >/dev/null 2>&1; then echo "$each"; return; fi
  done
  die "no builder works here (tried: ${builders[*]}); install one, or see what '${builders[0]} info' says"
}

base_of_this_machine() {
  # shellcheck source=/dev/null
  . /etc/os-release
  case $ID in
    debian) echo "debian:$VERSION_CODENAME-slim" ;;
    ubuntu) echo "ubuntu:$VERSION_ID" ;;
    *) die "no base image is known for $PRETTY_NAME; name one with --base" ;;
  esac
}

save_image() {
  if [[ $builder == buildah ]]; then buildah push --quiet "$tag" "docker-archive:$stage/image.tar:$tag"
  else "$builder" save --output "$stage/image.tar" "$tag"; fi
  install -m 644 "$stage/image.tar" "$archive"
}

pack_chart() {
  cp -r "$root/deploy/chart" "$stage/chart"
  sed -i "s|^image: .*|image: $tag|" "$stage/chart/values.yaml"
  helm package "$stage/chart" --version "$version" --app-version "$version" --destination "$chart" >&2
}

[[ -z $chart ]] || command -v helm >/dev/null || die "--chart needs the program helm; install it"
builder="$(working_builder)"
[[ -n $base ]] || base="$(base_of_this_machine)"
stage="$(mktemp -d)"
trap 'rm -rf "$stage"' EXIT
"$root/deploy/package.sh" --out "$stage" "${from[@]}" >/dev/null

context="$stage/context"
mkdir -p "$context/local"
tar -C "$context/local" --strip-components=1 -xzf "$stage"/*.tar.gz
install -m 755 -t "$context/local/bin" "$parts"/kronika-*
install -D -m 644 -t "$context/local/share/kronika/image" "$parts"/{kronika.yaml,trial.yaml,layout.sh}
install -D -m 755 -t "$context/local/share/kronika/pod" "$parts"/pod/*.sh
# For buckets, since a slim base trusts nobody. Mozilla's alone: this machine's own list may have private authorities.
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$context/local/share/kronika/image/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$context/local/share/doc/kronika/licences/ca-certificates"
install -m 644 "$parts/Dockerfile" "$context/"
version="$(dpkg-deb --field "$stage"/*.deb Version | sed 's/+git.*//')"
architecture="$(dpkg-deb --field "$stage"/*.deb Architecture)"
[[ $architecture == "$(dpkg --print-architecture)" ]] ||
  say "the builder must be able to run $architecture programs; if it reports 'exec format error', see docs/internals/releasing.md"
base=${base//\{arch\}/$architecture}
say "building $tag on $base with $builder"
"$builder" build --platform "linux/$architecture" --build-arg "BASE=$base" \
  --label "org.opencontainers.image.version=$version" --tag "$tag" "$context" >&2 ||
  die "$builder failed, see above; ${from[*]:---from build/package} tries again without compiling"
[[ -z $archive ]] || save_image
[[ -z $chart ]] || pack_chart
echo "$tag"
