#!/bin/bash
# After each install, upgrade and rollback: makes the users of the Secrets in /etc/kronika/users/N and their ACLs, and removes those
# that it has made earlier and that are no longer asked for. Each argument is N and the words of one `kronika acl add`.
#
# 1. The record lists a user or an ACL before it is created, and until it is gone, so a job that was cut short can be repeated.
# 2. What existed before the values named it is not the chart's, and is never removed.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"
shopt -s nullglob
export LC_ALL=C

# Setting a password ends the user's sessions, even if it is the same.
needs_password() {
  printf '%s\n' security.protocol=SASL_SSL "ssl.ca.location=$run/client-kronika-chart/ca.pem" sasl.mechanism=SCRAM-SHA-512 \
    "sasl.username=$(<"$1/username")" "sasl.password=$(<"$1/password")" >"$run/login.properties"
  ! kronika topic list -b "${KRONIKA_BROKERS//:9093/:9094}" --command-config "$run/login.properties" &>/dev/null
}

# Sets of users and of ACLs are texts with one on each line.
union() { printf '%s\n' "$@" | sed '/^$/d' | sort -u; }
without() { comm -23 <(union "$1") <(union "${@:2}"); }
common() { comm -12 <(union "$1") <(union "$2"); }

# texts_of PATTERN: the values of these fields in the JSON on the standard input, one on each line.
texts_of() { { grep -oE '"('"$1"')": ?"([^"\\]|\\.)*"' || :; } | sed -E 's/^"[a-z]+": ?"//; s/"$//; s/\\(["\\])/\1/g'; }
# The single ACLs that `kronika acl WORDS...` prints, with tabs between their fields.
acls_of() { kronika acl "$@" --format json | texts_of 'principal|host|permission|operation|resource|name|pattern' | paste - - - - - - -; }

# with_entry ARGUMENT COMMAND...: runs the command with the options of one of this script's arguments.
with_entry() {
  local words
  read -r -a words <<<"$1"
  "${@:2}" --user "$(<"/etc/kronika/users/${words[0]}/username")" "${words[@]:1}"
}

remove_acl() {
  local principal host permission operation resource name pattern words
  IFS=$'\t' read -r principal host permission operation resource name pattern <<<"$1"
  words=("--principal=$principal" "--host=$host" "--operation=$operation")
  if [[ $resource == cluster ]]; then words+=(--cluster); else words+=("--$resource=$name"); fi
  [[ $permission != deny ]] || words+=(--deny)
  [[ $pattern != prefixed ]] || words+=(--prefix)
  kronika acl remove "${words[@]}"
}

# for_each SET COMMAND...
for_each() {
  local item items
  mapfile -t items < <(union "$1")
  for item in "${items[@]}"; do "${@:2}" "$item"; done
}

need_record
secrets=(/etc/kronika/users/*) users=""
for secret in "${secrets[@]}"; do users=$(union "$users" "$(<"$secret/username")"); done
if [[ -z $users${record[users]:-}${record[acls]:-} ]]; then  # the cluster need not be up
  note users "" acls ""
  exit
fi

# shellcheck disable=SC2119
issue_certificates
export KRONIKA_BROKERS=""  # all, as an update may be restarting them
for id in $(brokers_that_are 'founder|started'); do KRONIKA_BROKERS+=${KRONIKA_BROKERS:+,}$(host_of "$id"):9093; done
until listed=$(kronika user list --format json 2>&1); do waiting "waiting for the cluster: $listed"; done
present_users=$(texts_of user <<<"$listed")

for_each "$(without "$(common "${record[users]:-}" "$present_users")" "$users")" kronika user delete --
acls="" present_acls=""
if [[ -n $*${record[acls]:-} ]]; then
  mode=$(kronika rights show --format json | texts_of rights)
  [[ $mode != off ]] || die "the authorization mode is 'off', in which the ACLs of the chart's users can be neither changed nor enforced:" \
    "run 'kronika rights enforce' or 'kronika rights report' in a broker's pod, and repeat the upgrade"
  present_acls=$(acls_of list)
  for entry; do acls+=$'\n'$(with_entry "$entry" acls_of add --dry-run); done
fi

if [[ -v record[users] ]]; then
  own_users=$(union "$(common "${record[users]}" "$users")" "$(without "$users" "$present_users")")
  own_acls=$(union "${record[acls]:-}" "$(without "$acls" "$present_acls")")
else  # An earlier chart kept no list, but created all that its values named. The founding created admin.
  own_users=$(without "$users" admin)
  own_acls=$(without "$acls" "$(grep $'^User:admin\t' <<<"$present_acls" || :)")
fi
note users "$own_users" acls "$own_acls"

# New DENY ACLs are in place before old ones go, and before their user can log in.
for entry; do with_entry "$entry" kronika acl add; done
for_each "$(without "$(common "$own_acls" "$present_acls")" "$acls")" remove_acl
note acls "$(common "$own_acls" "$acls")"
for secret in "${secrets[@]}"; do
  name=$(<"$secret/username")
  if [[ -z $(common "$name" "$present_users") ]]; then
    kronika user create "$name" --password-file "$secret/password"
    present_users+=$'\n'$name
  elif needs_password "$secret"; then
    kronika user password "$name" --password-file "$secret/password"
  fi
done
