# The cluster's record, a Secret that Helm does not own; see decision 0047. Sourced after cluster.sh.
#
#   founding, admin.password, the files of `kronika cert`'s authorities     written once
#   replicas                                                                 what Helm was last asked for
#   broker-ID     founder (has never run), started, leaving or gone
#   users, acls   those that users.sh has created, one on each line
#
# It is read from the API server, since a mounted copy may be old.
api=/api/v1/namespaces/$NAMESPACE
record_name=$CLUSTER-cluster
authority_files=(cluster-id ca.pem ca.key peer-ca.pem peer-ca.key)
declare -A record

# fetch PATH: sets $object; false if there is none. Any other failure ends the script.
fetch() {
  if object=$(kronika kubernetes "$1" 2>&1); then return; fi
  [[ $object == *'"reason":"NotFound"'* ]] || die "cannot read $1 from the Kubernetes API server: ${object%%\"data\":*}"
  return 1
}

# send METHOD PATH JSON
send() {
  local answer
  answer=$(kronika kubernetes --method "$1" "$2" <<<"$3") || die "the update failed at the Kubernetes API server: ${answer%%\"data\":*}"
}

# False if there is none.
read_record() {
  local pair
  fetch "$api/secrets/$record_name" || return 1
  [[ $object =~ \"data\":\{([^}]*)\} ]] || die "the Secret $record_name is empty: restore it from a backup"
  for pair in $(tr , ' ' <<<"${BASH_REMATCH[1]//\"/}"); do
    record[${pair%%:*}]=$(base64 -d <<<"${pair#*:}")
  done
}

need_record() { read_record || die "the Secret $record_name is missing: restore it from a backup"; }

# note KEY VALUE [KEY VALUE]...
note() {
  local fields=""
  while (($# > 0)); do
    fields+=",\"$1\":\"$(printf %s "$2" | base64 -w 0)\""
    record[$1]=$2
    shift 2
  done
  send PATCH "$api/secrets/$record_name" "{\"data\":{${fields#,}}}"
}

# The ids whose state matches a pattern, highest first.
brokers_that_are() {
  local key
  for key in "${!record[@]}"; do
    if [[ $key == broker-* && ${record[$key]} =~ ^($1)$ ]]; then echo "${key#broker-}"; fi
  done | sort -rn
}

# Makes the super user's certificate, and those that the words ask of `kronika cert create`. The authorities' keys do not stay.
issue_certificates() {
  local file
  rm -rf "$run"/{authorities,broker-*,client-*}
  mkdir "$run/authorities"
  for file in "${authority_files[@]}"; do echo "${record[$file]}" >"$run/authorities/$file"; done
  # Nothing renews them while the pod runs.
  kronika cert create --dir "$run/authorities" --to "$run" --days 3650 --client kronika-chart "$@" >/dev/null
  rm -r "$run/authorities"
  if [[ -e /etc/kronika/tls/tls.crt ]]; then
    trust_mounted_authority || die "the Secret of tls.secretName needs the key ca.crt"
  fi
}
