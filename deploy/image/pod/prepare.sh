#!/bin/bash
# A broker's init container: finds its id, writes its node file and certificates, and formats its data directory if there is none.
#
# 1. Only a broker that the record calls `founder` is formatted from the founding text.
# 2. No broker runs before the record calls it `started`.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"
ordinal=${POD_NAME##*-}

find_id() {
  for ((id = ordinal + 1; ; id += id_step)); do
    state=${record[broker-$id]:-new}
    if [[ $state =~ new|started|leaving ]] && reach "${others[@]}" && [[ $(member "$id" state) == gone ]]; then
      note "broker-$id" gone
    elif [[ $state != gone ]]; then
      return
    fi
  done
}

zone() {
  fetch "/api/v1/nodes/$NODE_NAME" && [[ $object =~ \""$ZONE_LABEL"\":\"([^\"]+)\" ]] ||
    die "the node $NODE_NAME has no label $ZONE_LABEL: label it, or change zones.label"
  echo "${BASH_REMATCH[1]}"
}

write_node_file() {
  local host names advertised rack="" number further=""
  host=$(host_of "$id")
  names=$host,$SERVICE_NAMES advertised=SASL_SSL://$host:9094,SSL://$host:9093
  if [[ -n ${EXTERNAL_HOST:-} ]]; then
    local external=${EXTERNAL_HOST//\{ordinal\}/$ordinal}
    names+=,$external advertised+=,EXTERNAL://$external:$((EXTERNAL_PORT + EXTERNAL_PORT_STEP * ordinal))
  fi
  [[ -z ${ZONE_LABEL:-} ]] || rack=$(zone)
  issue_certificates --broker "$id=$names"
  ln -sfn "broker-$id" "$run/tls"
  printf '%s\n' "$NODE_FILE" "node_id: $id" "data_dir: $data" "rack: '$rack'" "advertised_listeners: '$advertised'" \
    "cluster_peers: $id@$host:9192" >"$run/kronika.yaml"
  for ((number = 1; number <= ${FURTHER_VOLUMES:-0}; number++)); do further+=${further:+,}/mnt/kronika-disk-$number/broker-$id; done
  [[ -z $further ]] || echo "data_dirs: $further" >>"$run/kronika.yaml"
  # Not in every pod: a node's kernel may have IPv6 disabled.
  [[ ${POD_IP:-} != *:* ]] || sed -Ei '/^(listeners|peer_listener|admin_listener|schema_registry_listener):/s/0\.0\.0\.0:/[::]:/g' "$run/kronika.yaml"
  kronika config check "$run/kronika.yaml" >/dev/null || die "invalid node configuration: check the chart values config and tls"
}

format_from() { kronika format --config "$run/kronika.yaml" --from - "${@:2}" <<<"$1" >/dev/null; }

format_to_join() {
  until reach "${others[@]}"; do
    waiting "broker $id has no data, and no other broker is reachable. It will not bootstrap a second cluster: start the other brokers." \
      "If all volumes are lost, uninstall, delete the claims and the Secret $record_name, and install again"
  done
  touch "$data.joining"  # until start.sh has had it let in
  sync "${data%/*}"
  if [[ -n $(member "$id" state) ]]; then format_from "$founding" --replace "$id"; else format_from "$founding" --add "$id"; fi
}

need_record
for identity in /var/lib/kronika/broker-*/identity; do
  [[ ! -e $identity ]] || grep -qxF "cluster ${record[cluster-id]}" "$identity" ||
    die "this volume belongs to a different cluster than the Secret $record_name. Keep it: uninstall, restore that cluster's Secret," \
      "delete the newly created volume claims, and install again"
done
others=()
for each in $(brokers_that_are 'founder|started|leaving'); do
  (($(ordinal_of "$each") == ordinal)) || others+=("$each")
done
issue_certificates
find_id
[[ $state != new ]] || ((ordinal < ${record[replicas]})) ||
  die "the Helm release has replicas=${record[replicas]}, so this pod will not join: scale with 'helm upgrade --set replicas=N'"
data=/var/lib/kronika/broker-$id
write_node_file
if [[ ! -e $data/identity ]]; then
  if [[ $state == founder ]]; then format_from "${record[founding]}"; else format_to_join; fi
fi
[[ $state =~ started|leaving ]] || note "broker-$id" started
declare -p id data others >"$run/prepared"
say "$POD_NAME is broker $id"
