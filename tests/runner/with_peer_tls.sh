#!/usr/bin/env bash
# Stands in for the program (KRONIKA_BIN), and gives `peer_tls: require` to each broker whose test chooses neither TLS nor transport.
# KRONIKA_TEST_PEER_AUTHORITY names a folder with ca.pem and ca.key, and takes the brokers' certificates.
set -euo pipefail
program="$(dirname "${BASH_SOURCE[0]}")/../../build/dev/kronika"  # some tests need its faults
folder=$KRONIKA_TEST_PEER_AUTHORITY
if [[ -n ${KRONIKA_PEER_TRANSPORT:-} && ${1:-} == start && ${2:-} == --config && -r $3 ]] && ! grep -q '^peer_tls' "$3"; then
  identity="$(sed -n 's/^data_dir: *//p' "$3")/identity"
  if [[ -r $identity ]]; then
    name="$(sed -n 's/^cluster //p' "$identity"):broker:$(sed -n 's/^broker //p' "$identity")"
    pair="$folder/$name"
    [[ -s $pair.pem ]] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=peer -CA "$folder/ca.pem" \
      -CAkey "$folder/ca.key" -addext "subjectAltName=URI:urn:kronika:$name" -keyout "$pair.key" -out "$pair.pem" 2>/dev/null
    export KRONIKA_PEER_TLS=require KRONIKA_PEER_TLS_AUTHORITY="$folder/ca.pem" KRONIKA_PEER_TLS_CERTIFICATE="$pair.pem"
    export KRONIKA_PEER_TLS_KEY="$pair.key"
  fi
fi
exec "$program" "$@"
