#!/usr/bin/env bash
# Installs what is missing, builds, and runs the short form of every test layer; see docs/internals/testing.md.
# Ends with one line "N passed, N failed, N skipped"; the exit code is 0 only when nothing failed.
#
#   ./tests/run.sh [LAYER...]      without names: every layer but those with sanitizers
#   ./tests/run.sh --quick         the unit tests and a sample of other layers
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
form=short
if [[ ${1:-} == --quick ]]; then
  form=quick
  shift
fi
"$root/deploy/setup.sh" --tests
exec "$root/tests/python" "$root/tests/runner/main.py" "$form" "$@"
