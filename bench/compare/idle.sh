#!/usr/bin/env bash
# What idle partitions cost: three brokers on this machine, their processor time together, in percent of one core.
#   bench/run.sh idle [--faults] [PARTITIONS...]      default: 0 1000 10000; replicated three times, counted in all
# --faults: also how long it takes to get over a killed broker, a paused one, and a start of all.
# KRONIKA_BIN names another program than build/release/kronika; BASE_PORT the first port (21092); SECONDS_EACH how long is
# measured (20), after SETTLE seconds (30) in which everything may come to rest. Needs 2 GB of disk in TMPDIR.
# Exit codes: 0 measured, 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)"
export KRONIKA_BIN="${KRONIKA_BIN:-$root/build/release/kronika}"
port=${BASE_PORT:-21092} measured=${SECONDS_EACH:-20} settle=${SETTLE:-30}
help() { sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
[[ ${1:-} != -h && ${1:-} != --help ]] || { help; exit 0; }
faults=false
[[ ${1:-} != --faults ]] || { faults=true; shift; }
(($# > 0)) || set -- 0 1000 10000
for wanted in "$@"; do
  [[ $wanted =~ ^[0-9]+$ ]] || { echo "bench/run.sh idle: '$wanted' is not a number of partitions" >&2; help >&2; exit 2; }
done
dir=$(mktemp -d)
cluster() { "$root/deploy/cluster.sh" --dir "$dir/cluster" "$@"; }
trap 'cluster stop >/dev/null 2>&1 || true; rm -rf "$dir"' EXIT

# Of all brokers, in nanoseconds, with the threads that have ended.
busy() {
  cut -d' ' -f1 "$dir"/cluster/node[012]/pid | PYTHONPATH="$root/tests/support" "$root/tests/python" -c '
import process, sys
print(round(1e9 * sum(process.cpu_seconds(int(pid)) for pid in sys.stdin)))'
}
memory() { for i in 0 1 2; do read -r pid _ <"$dir/cluster/node$i/pid"; grep VmRSS "/proc/$pid/status"; done | awk '{s += $2} END {print int(s / 1024)}'; }

# all_led BROKER...: together they lead every partition and the metadata, and know that.
all_led() {
  for i in "$@"; do curl -sf --max-time 30 "http://127.0.0.1:$((port + 552 + i))/metrics"; done |
    awk -v n="$there" '$1 == "kronika_groups{role=\"leader\"}" { led += $2 }
      $1 == "kronika_cluster_partitions_leaderless" { none += $2 } END { exit led <= n || none > 0 }'
}
healthy() { "$KRONIKA_BIN" cluster health --expect-brokers 3 -b "127.0.0.1:$port" >/dev/null 2>&1; }

# timed "WORDS OF cluster.sh" CONDITION...: the seconds from the one to the other. Asking costs the brokers time, too.
timed() {
  local words began=${EPOCHREALTIME//[.,]/} deadline=$((SECONDS + 300))
  read -ra words <<<"$1"
  cluster "${words[@]}" >/dev/null
  until "${@:2}"; do
    ((SECONDS < deadline)) || { echo "bench/run.sh idle: not $2 within 300 s of '$1'" >&2; exit 1; }
    sleep "$((there / 50000)).2"
  done
  echo "  $1: ${2/_/ } after $(((${EPOCHREALTIME//[.,]/} - began) / 1000)) ms"
}

# A broker stays away for longer than replica.lag.time.max.ms, so that it has left the in-sync replicas of every partition.
try_faults() {
  local away=11
  timed "kill 2" all_led 0 1
  sleep "$away"
  timed "restart 2" healthy
  cluster stop >/dev/null
  timed start healthy
  sleep "$settle"
  timed "pause 2" all_led 0 1
  sleep "$away"
  timed "resume 2" healthy
}

cluster -n 3 --base-port "$port" start >/dev/null
there=0
for wanted in "$@"; do
  while ((there < wanted)); do
    count=$((wanted - there < 1000 ? wanted - there : 1000))
    "$KRONIKA_BIN" topic create "idle-$there" -p "$count" -r 3 -b "127.0.0.1:$port" >/dev/null
    there=$((there + count))
  done
  sleep "$settle"
  before=$(busy)
  sleep "$measured"
  after=$(busy)
  awk -v n="$there" -v t=$((after - before)) -v s="$measured" -v m="$(memory)" \
    'BEGIN { printf "%d partitions: %.1f %% of a core, %d MiB of memory\n", n, t / s / 1e7, m }'
  if $faults; then try_faults; fi
done
