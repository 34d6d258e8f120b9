#!/bin/bash
# Before the StatefulSet gets $REPLICAS pods: decommissions the brokers of those that will go, and takes back what an earlier call
# began for those that stay. With nothing to do it asks no broker, so that an upgrade can mend a cluster that is down.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"

need_record
note replicas "$REPLICAS"
staying=() leaving=() returning=()
for id in $(brokers_that_are 'founder|started|leaving'); do
  if (($(ordinal_of "$id") >= REPLICAS)); then
    leaving+=("$id")
  else
    staying+=("$id")
    [[ ${record[broker-$id]} != leaving ]] || returning+=("$id")
  fi
done
((${#leaving[@]} + ${#returning[@]})) || exit 0
issue_certificates
reach "${staying[@]}" || die "no broker answers, so their number cannot change: see their pods' logs"

for id in "${returning[@]}"; do
  case $(member "$id" state) in
    gone)
      note "broker-$id" gone
      say "broker $id has left already: delete the pod $CLUSTER-$(ordinal_of "$id"), which then joins as a new broker"
      continue
      ;;
    leaving) kronika broker undrain "$id" ;;
  esac
  note "broker-$id" started
done

# One that was never let in has nothing to hand over.
decommission() {
  [[ -z $(member "$1" state) ]] || kronika broker decommission "$@" ||
    die "broker $1 has not left, so no pod is removed. Mend that and upgrade again, or upgrade with the former replicas"
}
# All are told first, so that nothing moves to a broker that leaves next.
for id in "${leaving[@]}"; do
  note "broker-$id" leaving
  decommission "$id" --no-wait
done
for id in "${leaving[@]}"; do
  decommission "$id"
  note "broker-$id" gone
done
