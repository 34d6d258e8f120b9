#!/bin/bash
# A broker's preStop hook: waits, for $1 seconds at most, while its stop would halt a partition until another broker is back.
# A rolling update knows no disruption budget, and does not wait for unready pods with a lower ordinal.
source "${0%/*}/cluster.sh"
source "$run/prepared"

while ((SECONDS < $1)) && [[ $(kronika broker can-stop "$id") == *"away or behind"* ]]; do sleep 1; done
