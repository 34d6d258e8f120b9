#!/usr/bin/env bash
# Reads lines BUG=SEED. Each planted bug has to be found by some seed, which is printed.
#   hunt.sh BUILD_DIR SUBCOMMAND LAST_SEED
# The seed that found a bug last is asked first, and all from 1 to LAST_SEED when it finds the bug no more: any change of
# what a seed does moves it. A seed that finds something without a planted bug, too, fails the run of all seeds.
# BUG=long is for a bug that has a unit test and needs many seeds: only the long form looks for it, in five times as many.
set -uo pipefail
build=$1 subcommand=$2 last=$3 missing=0 bugs=0
# Exit code 1 is "found"; what a bug's process prints before its end is not of interest.
hunt() { "$build/kronika-sim" "$subcommand" --seeds "$2" --bug "$1" 2>/dev/null | tail -n 1; }
while IFS='=' read -r bug seed; do
  if [[ $seed != long ]]; then
    line=$(hunt "$bug" "$seed..$seed")
    [[ $line == *"found by seed"* ]] || line="$(hunt "$bug" "1..$last") (no longer by $seed)"
  elif [[ ${KRONIKA_TEST_FORM:-short} == long ]]; then
    line=$(hunt "$bug" "1..$((5 * last))")
  else
    echo "$bug: skipped; the long form looks for it, and the short one has its unit test"
    continue
  fi
  bugs=$((bugs + 1))
  echo "$line"
  [[ $line == *"found by seed"* ]] || missing=$((missing + 1))
done
echo "$bugs planted bugs"
((missing == 0)) || { echo "$missing planted bugs were not found"; exit 1; }
