#!/usr/bin/env bash
# The longest turn of a large broker's loop with its cause; and start, stop and checkpoint by how much is stored.
#
#   turns.sh [--only turns|stored] [--brokers N] [--partitions N] [--groups N] [--segments N] [--segmented N] [--seconds N] [--gib N]...
#
# Nothing else should run meanwhile. Needs the largest N GiB of disk in TMPDIR, and 4 GiB more.
# Builds release if it is not built. KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* && -z ${KRONIKA_BIN:-} ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target kronika >/dev/null)
fi
exec /usr/bin/python3 "$root/bench/compare/turns.py" "$@"
