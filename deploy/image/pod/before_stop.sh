#!/bin/bash
# A broker's preStop hook: waits, for $1 seconds at most, while its stop would halt a partition until another broker is back.
# A rolling update knows no disruption budget, and does not wait for unready pods with a lower ordinal.
source "${0%/*}/cluster.sh"
source "$run/prepared"

# First it keeps serving for $2 seconds, so that clients can resolve the previously restarted pod before that gets leaderships.
# Node drains ignore minReadySeconds, and so do many versions of Kubernetes when podManagementPolicy is Parallel.
brokers() { timeout 5 kronika broker list --format json | tr -d ' \n' | grep -o '"state":"[^"]*"' | grep -vc '"gone"'; }
if ((${2:-0} > 0)) && (($(brokers) > 1)); then sleep "$2"; fi
SECONDS=0

# A broker that has just died is missed only after a second, and nobody answers while a controller is elected.
consents=0 answered=0
while ((SECONDS < $1 && SECONDS - answered < 15)); do
  case $(kronika broker can-stop "$id" --format json | tr -d ' \n') in
    "") consents=0 ;;
    *'"should_wait":false'*) ((++consents < 2)) || break ;;
    *) consents=0 answered=$SECONDS ;;
  esac
  sleep 2
done
