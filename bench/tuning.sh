#!/usr/bin/env bash
# Throughput beside Kafka with the client settings that tuning guides recommend, with Java and librdkafka.
#
#   tuning.sh [--megabytes N] [--rounds N] [--only NAME]
#
# Nothing else should run meanwhile. Builds release if it is not built; KRONIKA_BIN names another program.
# Exit codes: 0 measured (whatever the figures), 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ " $* " != *" -h "* && " $* " != *" --help "* ]]; then
  (cd "$root" && cmake --preset release >/dev/null && cmake --build --preset release --target bench_load >/dev/null)
  [[ -n ${KRONIKA_BIN:-} ]] || cmake --build "$root/build/release" --target kronika >/dev/null
fi
exec /usr/bin/python3 "$root/bench/compare/tuning.py" "$@"
