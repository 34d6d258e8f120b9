#!/bin/bash
# A broker's container, which becomes `kronika start`. A new data directory can be let in only while it runs, so a child asks for that.
source "${0%/*}/cluster.sh"
source "$run/prepared"

ask_to_join() {
  reach "${others[@]}" || { echo "no other broker is reachable"; return 1; }
  case $(member "$id" directory) in
    "$1") ;;
    "") kronika broker add "$id" --uuid "$1" --no-wait ;;
    *) kronika broker replace "$id" --uuid "$1" ;;  # never with --accept-loss
  esac
}

join() {
  local directory refusal
  directory=$(sed -n 's/^directory //p' "$data/identity")
  until refusal=$(ask_to_join "$directory" 2>&1); do
    waiting "broker $id has not joined yet (${refusal#kronika: }). If this persists, start the other brokers, or review the possible" \
      "data loss from a pod that still has its data: 'kronika cluster recover --dry-run' if most volumes are lost, else" \
      "'kronika broker replace $id --uuid $directory'"
  done
  rm "$data.joining"
  say "broker $id has joined the cluster"
}

# The broker reloads a renewed certificate. The preStop hook and commands run with `kubectl exec` must then trust its CA.
follow_authority() {
  while kill -0 $$; do
    trust_mounted_authority || true
    sleep 2
  done 2>/dev/null
}

if [[ -e /etc/kronika/tls/tls.crt ]]; then follow_authority & fi
if [[ -e $data.joining ]]; then join & fi
exec kronika start --config "$run/kronika.yaml"
