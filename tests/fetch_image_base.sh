#!/usr/bin/env bash
# Makes what this machine's release has as its slim container image, in ~/.cache/kronika-systems, so that the tests of deploy/image.sh
# need no registry. Root only. A second call only looks. Called by tests/fetch.sh.
set -euo pipefail
# shellcheck source=/dev/null
suite="$(. /etc/os-release && echo "$VERSION_CODENAME")"
cache="$HOME/.cache/kronika-systems/$suite-slim"

[[ ! -e $cache ]] || exit 0
((EUID == 0))
mkdir -p "${cache%/*}"
work=$(mktemp -d "$cache.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
"$(dirname "${BASH_SOURCE[0]}")/base_system.sh" "$suite" "$work/system" passwd
rm -rf "$work"/system/{var/cache/apt,var/lib/apt/lists,usr/share/{doc,locale,man}}
mv -T "$work/system" "$cache"
