#!/usr/bin/env bash
# Shows that the tests of the Raft core can fail: every bug that is planted in raft/core is found by a text script and by
# a simulated seed. Prints the scripts and the seed that found each; exit code 1 if one is not found.
# Neither forces a recovery or puts a copy back, so those bugs are left to tests/planted/bugs.txt and `kronika-sim recovery`.
#
#   tests/sim/planted_core.sh [BUILD_DIR] [LAST_SEED]
set -uo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)"
build="${1:-$root/build/dev}"
last="${2:-1000}"
cd "$root"
# The seeds that found the rare ones last; they are asked first.
declare -A found_last=([lease-of-a-bystander]=7707 [entries-of-another-place]=1294 [votes-carry-no-commit]=35 [append-without-match]=124
  [aba-durable-mark]=69 [read-before-own-term]=72 [campaign-with-unapplied-config]=89)
hunt() { "$build/kronika-sim" core --seeds "$2" --bug "$1" 2>/dev/null | tail -1; }
missed=0
count=0
for bug in $(grep -rhoP 'KRONIKA_PLANTED\("\K[^"]+' raft/core --exclude={forced_change,divergence,log_start_bytes}.cc | sort -u); do
  count=$((count + 1))
  scripts=$(PLANTED="$bug" "$build/tests/scripts/raft/raft_script_test" --gtest_brief=1 2>/dev/null)
  code=$?
  if [ $code -eq 0 ] || [ $code -eq 2 ]; then  # 2: built without this bug
    by_script="NO SCRIPT"
    missed=1
  else
    by_script=$(grep -oP '^\[  FAILED  \] Cases/Script.SaysWhatItSaid/\K[a-z0-9_]+' <<<"$scripts" | sort -u | head -2 | paste -sd' ')
    by_script="${by_script:-a script that ends in a check}"
  fi
  seed=${found_last[$bug]:-1}
  by_seed=$(hunt "$bug" "$seed..$seed")
  [[ $by_seed == *"found by seed"* ]] || by_seed=$(hunt "$bug" "1..$last")
  case "$by_seed" in
    *"found by seed"*) ;;
    *) missed=1 ;;
  esac
  printf '%-32s %-50s %s\n' "$bug" "$by_script" "${by_seed#*: }"
done
echo "$count planted bugs"
exit $missed
