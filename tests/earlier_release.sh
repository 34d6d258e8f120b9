#!/usr/bin/env bash
# Runs a command with KRONIKA_EARLIER naming the program of the previous release. Unless that variable is set, it builds the program
# from this clone's history, once, into ~/.cache/kronika-releases.
#
#   earlier_release.sh COMMAND...
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
commit=25f2306 # 0.5.0
folder="$HOME/.cache/kronika-releases/$commit"

build() {
  git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null ||
    { echo "skipped: this copy has no commit $commit; run git fetch --unshallow, or set KRONIKA_EARLIER"; exit 77; }
  rm -rf "$folder/source"
  git clone -q --shared --no-checkout "$root" "$folder/source"
  (cd "$folder/source" && git checkout -q "$commit" && cmake --preset release -DKRONIKA_PAGE=OFF >/dev/null &&
    cmake --build --preset release --target kronika)
  mv "$folder/source/build/release/kronika" "$folder/"
  rm -rf "$folder/source"
}

if [[ -z ${KRONIKA_EARLIER:-} ]]; then
  export KRONIKA_EARLIER="$folder/kronika"
  mkdir -p "$folder"
  { flock 9; [[ -x $KRONIKA_EARLIER ]] || build; } 9>"$folder/lock"
fi
exec "$@"
