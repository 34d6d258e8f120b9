#!/usr/bin/env bash
# A backup under load: what it does to the load's latency, and that a restore gives the same records, offsets and configs.
#
#   backup.sh [--gib N] [--rate MB] [--load-mb MB]
#
# Nothing else should run meanwhile. Needs five times N GiB of disk in TMPDIR.
# Builds release if it is not built; KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed or not equal, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* && -z ${KRONIKA_BIN:-} ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target kronika >/dev/null)
fi
exec /usr/bin/python3 "$root/bench/compare/backup.py" "$@"
