#!/bin/bash
# After each install, upgrade and rollback: makes the users of the Secrets in /etc/kronika/users/N, and adds their ACLs.
# Each argument is N and the words of one `kronika acl add`.
source "${0%/*}/cluster.sh"
source "${0%/*}/record.sh"

# Setting a password ends the user's sessions, even if it is the same.
needs_password() {
  printf '%s\n' security.protocol=SASL_SSL "ssl.ca.location=$run/client-kronika-chart/ca.pem" sasl.mechanism=SCRAM-SHA-512 \
    "sasl.username=$(<"$1/username")" "sasl.password=$(<"$1/password")" >"$run/login.properties"
  ! kronika topic list -b "${KRONIKA_BROKERS//:9093/:9094}" --command-config "$run/login.properties" &>/dev/null
}

need_record
issue_certificates
export KRONIKA_BROKERS=""  # all, as an update may be restarting them
for id in $(brokers_that_are 'founder|started'); do KRONIKA_BROKERS+=${KRONIKA_BROKERS:+,}$(host_of "$id"):9093; done
until known=$(kronika user list --format json 2>&1); do waiting "waiting for the cluster: $known"; done

for secret in /etc/kronika/users/*; do
  name=$(<"$secret/username")
  if [[ ! $known =~ \"user\":\ ?\""$name"\" ]]; then
    kronika user create "$name" --password-file "$secret/password"
    known+="\"user\":\"$name\""
  elif needs_password "$secret"; then
    kronika user password "$name" --password-file "$secret/password"
  fi
done
for acl; do
  read -r -a words <<<"$acl"
  kronika acl add --user "$(<"/etc/kronika/users/${words[0]}/username")" "${words[@]:1}"
done
