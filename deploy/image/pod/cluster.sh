# What the scripts of the chart's pods share: the brokers' names, and asking them. The chart sets CLUSTER, NAMESPACE and DOMAIN.
set -euo pipefail
umask 077
run=/run/kronika  # in memory, and shared by a pod's containers
# Pod N is broker N + 1. Ids are used once, so each return after a decommission adds this.
id_step=1000

say() { echo "kronika-pod: $*" >&2; }
die() { say "$@"; exit 1; }
ordinal_of() { echo $((($1 - 1) % id_step)); }
host_of() { echo "$CLUSTER-$(ordinal_of "$1").$DOMAIN"; }

# Says what is waited for whenever that changes, and pauses.
waiting() {
  [[ $* == "${last_awaited:-}" ]] || say "$@"
  last_awaited=$*
  sleep 2
}

# Adds the current CA of tls.secretName to those that the pod's commands trust. Earlier CAs stay, because the other brokers get a
# renewed Secret at different times.
trust_mounted_authority() {
  local mounted trusted file=$run/client-kronika-chart/ca.pem
  mounted=$(cat /etc/kronika/tls/ca.crt) && trusted=$(<"$file") || return 1
  [[ $trusted == *"$mounted"* ]] || { printf '%s\n' "$trusted" "$mounted" >"$file.new" && mv "$file.new" "$file"; }
}

# reach ID...: points the commands at one of these brokers that knows the cluster, and sets $founding and $members from it.
reach() {
  local each
  for each in $(shuf -e "$@"); do
    KRONIKA_ADMIN=$(host_of "$each"):9644 KRONIKA_BROKERS=$(host_of "$each"):9093
    export KRONIKA_ADMIN KRONIKA_BROKERS
    if founding=$(timeout 5 kronika cluster founding 2>/dev/null) &&
      members=$(kronika broker list --format json 2>/dev/null | tr -d ' \n'); then return; fi
  done
  return 1
}

# member ID FIELD: a text of that broker in $members; nothing if the cluster does not know it.
member() {
  if [[ $members =~ \"broker\":$1,[^}]*\"$2\":\"([^\"]*)\" ]]; then echo "${BASH_REMATCH[1]}"; fi
}
