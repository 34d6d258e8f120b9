#!/usr/bin/env bash
# What tiered storage costs, with a real store on this machine.
#
#   tiering.sh uploads|reads|catalog [--store garage|seaweedfs] [--rounds N] [--seconds N] [--discard]
#
# Nothing else should run meanwhile. Needs the stores of tests/fetch.sh, 20 GiB of disk in TMPDIR, and 4 GiB in /dev/shm.
# Builds release if it is not built. KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target bench_load bench_catalog >/dev/null)
  [[ -n ${KRONIKA_BIN:-} ]] || cmake --build "$root/build/release" --target kronika >/dev/null
fi
exec /usr/bin/python3 "$root/bench/compare/tiering.py" "$@"
