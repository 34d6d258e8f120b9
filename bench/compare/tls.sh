#!/usr/bin/env bash
# What TLS costs: the processor time of three brokers for each GB, producing and consuming apart; without TLS, with TLS to
# clients, and with TLS between the brokers too. The load is the saturated one of `bench/run.sh compare`.
#   bench/run.sh tls [MB [ROUNDS]]      default: 500 3; the rounds' medians are printed
# KRONIKA_BIN names another program than build/release/kronika, BENCH_LOAD another bench_load than that of build/release,
# BASE_PORT the first port (22092), WORKERS the node key (1). Needs 3 GB and four times MB of disk in TMPDIR.
# Exit codes: 0 measured, 1 failed, 2 usage.
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)"
export KRONIKA_BIN="${KRONIKA_BIN:-$root/build/release/kronika}"
load=${BENCH_LOAD:-$root/build/release/bench/load/bench_load}
port=${BASE_PORT:-22092} mb=${1:-500} rounds=${2:-3}
help() { sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
[[ ${1:-} != --help ]] || { help; exit 0; }
[[ $# -le 2 && "$mb $rounds" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] || { help >&2; exit 2; }
[[ -x $load ]] || { echo "bench/run.sh tls: $load is not an executable file" >&2; exit 1; }
dir=$(mktemp -d)
certs=$dir/cluster/certs
cluster() { "$root/deploy/cluster.sh" --dir "$dir/cluster" "$@" >/dev/null; }
trap 'cluster stop 2>/dev/null || true; rm -rf "$dir"' EXIT

# Of all brokers, in clock ticks.
busy() {
  local i pid
  for i in 0 1 2; do
    read -r pid _ <"$dir/cluster/node$i/pid"
    cat "/proc/$pid/stat"
  done | awk '{ticks += $14 + $15} END {print ticks}'
}

# A fresh cluster with peer_tls $1, and an SSL listener ten ports above the plain one.
start() {
  local i own
  cluster -n 3 --base-port "$port" --set "workers=${WORKERS:-1}" found 2>"$dir/said" || { cat "$dir/said" >&2; exit 1; }
  "$KRONIKA_BIN" cert create --dir "$certs" --founding "$dir/cluster/founding" >/dev/null
  for i in 0 1 2; do
    own=$certs/broker-$((i + 1))
    sed -i '/^listeners:/d' "$dir/cluster/node$i/kronika.yaml"
    cat >>"$dir/cluster/node$i/kronika.yaml" <<END
listeners: PLAINTEXT://127.0.0.1:$((port + i)),SSL://127.0.0.1:$((port + 10 + i))
tls_certificate: $own/server.pem
tls_key: $own/server.key
peer_tls: $1
peer_tls_certificate: $own/peer.pem
peer_tls_key: $own/peer.key
peer_tls_authority: $own/peer-ca.pem
END
  done
  cluster start
  "$KRONIKA_BIN" topic create load -p 6 -r 3 -b "127.0.0.1:$port" >/dev/null
}

field() { sed -E "s/.*\"$1\": ([0-9.]+).*/\1/" "$dir/result"; }

# One load; adds "CPU seconds per GB, MB/s" to the file of this load and mode.
measure() {
  local before
  before=$(busy)
  "$load" "$@" --topic load --partitions 6 "${client[@]}" >"$dir/result" || { cat "$dir/result" >&2; exit 1; }
  echo "$(($(busy) - before)) $(getconf CLK_TCK) $(field bytes) $(field mb_per_s)" |
    awk '{print $1 / $2 / ($3 / 1e9), $4}' >>"$dir/$1.$mode"
}

median() { cut -d' ' -f"$2" "$dir/$1" | LC_ALL=C sort -g | sed -n "$(((rounds + 1) / 2))p"; }

for ((round = 0; round < rounds; round++)); do
  for mode in none clients clients+peers; do
    client=(--bootstrap "127.0.0.1:$((port + 10))" --set security.protocol=SSL --set "ssl.ca.location=$certs/ca.pem")
    [[ $mode != none ]] || client=(--bootstrap "127.0.0.1:$port")
    if [[ $mode == *peers ]]; then start require; else start off; fi
    measure produce --bytes "${mb}000000" --seconds 600 --set batch.size=65536 --set linger.ms=5
    measure consume --records "$(field records)" --passes 4
    cluster stop
    rm -rf "$dir/cluster"
  done
done
for what in produce consume; do
  for mode in none clients clients+peers; do
    echo "$what $mode $(median "$what.$mode" 1) $(median "$what.none" 1) $(median "$what.$mode" 2)" |
      awk '{printf "%s, TLS %-14s %6.2f CPU s/GB (%+.2f) %6.0f MB/s\n", $1, $2 ":", $3, $3 - $4, $5}'
  done
done
