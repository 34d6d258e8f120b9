#!/bin/bash
# Before the StatefulSet gets $REPLICAS pods: decommissions the brokers of those that will go, and takes back what an earlier call
# began for those that stay. With nothing to do it asks no broker, so that an upgrade can mend a cluster that is down.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"

need_record
pods=0
if fetch "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$CLUSTER" && [[ $object =~ \"spec\":\{\"replicas\":([0-9]+) ]]; then
  pods=${BASH_REMATCH[1]}
fi
staying=() leaving=() returning=()
for id in $(brokers_that_are 'founder|started|leaving'); do
  if (($(ordinal_of "$id") >= REPLICAS)); then
    leaving+=("$id")
  else
    staying+=("$id")
    [[ ${record[broker-$id]} != leaving ]] || returning+=("$id")
  fi
done
if ((${#leaving[@]} + ${#returning[@]} == 0 && pods <= REPLICAS)); then
  note replicas "$REPLICAS"
  exit 0
fi
issue_certificates
if ! reach "${staying[@]}"; then
  ((${#leaving[@]} == 0 && pods <= REPLICAS)) || die "no broker is reachable, so none can be decommissioned: see their pods' logs." \
    "After an uninstall, install with the former number first (replicas=$((${#staying[@]} + ${#leaving[@]})))"
  note replicas "$REPLICAS"
  say "no broker is reachable: upgrade again when they are running, to cancel the decommissioning of ${returning[*]}"
  exit 0
fi
note replicas "$REPLICAS"
# A record that was restored from a backup lacks the brokers that have joined since.
for id in $(grep -oE '"broker":[0-9]+' <<<"$members" | cut -d: -f2); do
  if (($(ordinal_of "$id") >= REPLICAS)) && [[ $(member "$id" state) != gone && " ${leaving[*]} " != *" $id "* ]]; then leaving+=("$id"); fi
done

for id in "${returning[@]}"; do
  case $(member "$id" state) in
    gone)
      note "broker-$id" gone
      say "broker $id is already decommissioned: delete the pod $CLUSTER-$(ordinal_of "$id"), which then joins as a new broker"
      continue
      ;;
    leaving) kronika broker undrain "$id" ;;
  esac
  note "broker-$id" started
done

stays() { die "broker $1 is not decommissioned, so no pod is removed. Fix the cause and upgrade again, or revert the replicas value"; }
# False: it was never let in. Only the controller can tell that; $members may be old.
begin_decommission() {
  local told
  if told=$(kronika broker decommission "$1" --no-wait 2>&1); then return; fi
  [[ $told != *"there is no broker $1"* ]] || return 1
  say "$told"
  stays "$1"
}
# All are told first, so that nothing moves to a broker that leaves next.
for id in "${leaving[@]}"; do
  note "broker-$id" leaving
  begin_decommission "$id" || true
done
for id in "${leaving[@]}"; do
  if begin_decommission "$id"; then kronika broker decommission "$id" || stays "$id"; fi
  note "broker-$id" gone
done
