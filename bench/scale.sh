#!/usr/bin/env bash
# A broker that was away, beside Apache Kafka: what it writes, how soon it is in sync, and what that does to a load.
#
#   scale.sh [--gib N]... [--partitions N] [--disk-percent N] [--delay-ms MS] [--missed-mb MB] [--load-mb MB] [--system kronika|kafka]...
#
# The first four options describe a row; without them five are measured: 1 GiB, 10 GiB, a full disk, a delay, and many
# partitions. A full disk and a delay need root.
# Nothing else should run meanwhile. Needs three times N GiB of disk in TMPDIR, and 4 GiB more.
# Builds release if it is not built; Kafka needs Java and Maven. KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* && -z ${KRONIKA_BIN:-} ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target kronika >/dev/null)
fi
exec /usr/bin/python3 "$root/bench/compare/scale.py" "$@"
