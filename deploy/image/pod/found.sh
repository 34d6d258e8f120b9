#!/bin/bash
# Before each install, upgrade and rollback: writes the record of a new cluster of $REPLICAS brokers, unless there is a trace of one.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"

refuse_beside_volumes() {
  fetch "$api/persistentvolumeclaims"
  [[ ! $object =~ \"name\":\"(data-$CLUSTER-[0-9]+)\" ]] ||
    die "the volume claim ${BASH_REMATCH[1]} may hold a cluster whose Secret $record_name is missing, so no new cluster is created." \
      "Restore that Secret; or delete the claims, and with them all records"
}

found() {
  local id file founders="" states="" files="" draft=$run/draft
  for ((id = 1; id <= REPLICAS; id++)); do
    founders+=,$id@$(host_of "$id"):9192
    states+=",\"broker-$id\":\"founder\""
  done
  mkdir "$draft"
  kronika format --brokers "${founders#,}" --rights enforce --password-to "$draft/admin.password" >"$draft/founding"
  kronika cert create --dir "$draft" --founding "$draft/founding" >/dev/null
  for file in founding admin.password "${authority_files[@]}"; do
    files+=",\"$file\":\"$(printf %s "$(<"$draft/$file")" | base64 -w 0)\""
  done
  # Of two that get here, the API server refuses the second.
  send POST "$api/secrets" "{\"metadata\":{\"name\":\"$record_name\"},\"data\":{${files#,}},\"stringData\":{${states#,}}}"
  say "bootstrapped cluster $(<"$draft/cluster-id")"
}

# Applications need the authority's certificate, and must not read the record.
publish_authority() {
  local json="{\"metadata\":{\"name\":\"$CLUSTER-ca\"},\"data\":{\"ca.crt\":\"${record[ca.pem]//$'\n'/\\n}\\n\"}}"
  if fetch "$api/configmaps/$CLUSTER-ca"; then
    send PATCH "$api/configmaps/$CLUSTER-ca" "$json"
  else
    send POST "$api/configmaps" "$json"
  fi
}

if ! read_record; then
  refuse_beside_volumes
  found
  need_record
fi
publish_authority
