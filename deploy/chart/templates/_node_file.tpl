{{/* The node file of all brokers. deploy/image/pod/prepare.sh adds the keys that differ between them,
and replaces 0.0.0.0 in a pod with an IPv6 address. */}}

{{- define "kronika.fixedKeys" -}}
listeners: SASL_SSL://0.0.0.0:9094,SSL://0.0.0.0:9093{{ if .Values.external.type }},EXTERNAL://0.0.0.0:9095
listener_protocols: EXTERNAL:SASL_SSL
{{- end }}
peer_listener: "0.0.0.0:9192"
admin_listener: "0.0.0.0:9644"
{{- if (.Values.schemaRegistry).enabled }}
schema_registry_listener: "0.0.0.0:8081"
{{- end }}
admin_tls: true
admin_login: required
{{- if .Values.tls.secretName }}
tls_certificate: /etc/kronika/tls/tls.crt
tls_key: /etc/kronika/tls/tls.key
{{- else }}
tls_certificate: /run/kronika/tls/server.pem
tls_key: /run/kronika/tls/server.key
{{- end }}
tls_client_authority: /run/kronika/tls/ca.pem
tls_client_auth: required
tls_principal_rules: DEFAULT
super_users: ["User:CN=kronika-chart"]
peer_tls: require
peer_tls_certificate: /run/kronika/tls/peer.pem
peer_tls_key: /run/kronika/tls/peer.key
peer_tls_authority: /run/kronika/tls/peer-ca.pem
{{- if (.Values.mirror).profilesSecret }}
mirror_profiles_dir: /etc/kronika/mirror
{{- end }}
{{- if (.Values.tieredStorage).url }}
{{ include "kronika.bucketKeys" .Values.tieredStorage }}
{{- end }}
{{- end -}}

{{- define "kronika.nodeFile" -}}
{{- $fixed := include "kronika.fixedKeys" . -}}
{{- $taken := concat (keys (fromYaml $fixed)) (list "node_id" "data_dir" "data_dirs" "rack" "advertised_listeners" "cluster_peers") -}}
{{- range .Values.extraEnv }}
{{- if and (hasPrefix "KRONIKA_" .name) (has (trimPrefix "KRONIKA_" .name | lower) (append $taken "journal_dir")) }}
{{- fail (printf "extraEnv: %s overrides a key that the chart controls; leave it out" .name) }}
{{- end }}
{{- end }}
{{- $fixed }}
{{- range $key, $value := .Values.config }}
{{- if eq $key "journal_dir" }}{{ fail "config.journal_dir: the chart has no volume for the journal; leave it out" }}{{ end }}
{{- if has $key $taken }}{{ fail (printf "config.%s: the chart sets this key; leave it out" $key) }}{{ end }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end -}}
