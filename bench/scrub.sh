#!/usr/bin/env bash
# What the scrubber's passes cost a steady load, and how long `kronika cluster check` takes.
#
#   scrub.sh [--gib N] [--load-mb MB] [--rounds N] [--seconds N]
#
# Nothing else should run meanwhile. Needs 15 GiB of disk in TMPDIR.
# Builds release if it is not built. KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* && -z ${KRONIKA_BIN:-} ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target kronika >/dev/null)
fi
exec /usr/bin/python3 "$root/bench/compare/scrub.py" "$@"
