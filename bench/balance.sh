#!/usr/bin/env bash
# What the balancer's moves cost a steady load, while three brokers become five.
#
#   balance.sh [--gib N] [--load-mb MB]
#
# Nothing else should run meanwhile. Needs 25 GiB of disk in TMPDIR.
# Builds release if it is not built. KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target bench_load >/dev/null)
  [[ -n ${KRONIKA_BIN:-} ]] || cmake --build "$root/build/release" --target kronika >/dev/null
fi
exec /usr/bin/python3 "$root/bench/compare/balance.py" "$@"
