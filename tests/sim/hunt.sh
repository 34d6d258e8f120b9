#!/usr/bin/env bash
# Shows that the checks of a simulated world can fail: a seed has to find each of its bugs in planted_bugs.txt.
#
#   tests/sim/hunt.sh BUILD_DIR WORLD [LAST_SEED]
#
# The seed in the table runs first. A change to the product or the simulator may make it miss the bug. Then the seeds from 1 to
# LAST_SEED (default 200) run, and the one that finds the bug belongs in the table.
set -uo pipefail
build=$1 world=$2 last=${3:-200} missing=0 bugs=0

# hunt BUG SEEDS: prints the violation and the verdict, and succeeds if a seed finds the bug.
hunt() {
  local output
  output=$("$build/kronika-sim" "$world" --seeds "$2" --bug "$1" 2>&1)
  grep -m 1 VIOLATION <<<"$output"
  tail -n 1 <<<"$output"
  [[ $output == *"$1: found by seed"* ]]
}

while read -r _ bug seed _; do
  bugs=$((bugs + 1))
  hunt "$bug" "$seed..$seed" || hunt "$bug" "1..$last" || missing=$((missing + 1))
done < <(grep "^$world " "$(dirname "$0")/planted_bugs.txt")
echo "planted bugs found: $((bugs - missing)) of $bugs"
((bugs > 0 && missing == 0))
