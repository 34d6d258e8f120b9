{{/* Tiered storage. Each takes .Values.tieredStorage, which `--reuse-values` of an earlier chart lacks. */}}

{{- define "kronika.bucketKeys" -}}
{{- if and .secretName .roleArn }}{{ fail "tieredStorage: set secretName or roleArn, not both" }}{{ end -}}
storage_url: {{ quote .url }}
{{- with .endpoint }}
storage_endpoint: {{ quote . }}
{{- end }}
{{- with .region }}
storage_region: {{ quote . }}
{{- end }}
{{- if .secretName }}
storage_credentials_file: /etc/kronika/bucket/credentials
{{- end }}
{{- with .roleArn }}
storage_role_arn: {{ quote . }}
storage_web_identity_file: /etc/kronika/bucket/token
{{- end }}
{{- with .stsEndpoint }}
storage_sts_endpoint: {{ quote . }}
{{- end }}
{{- if .caSecretName }}
storage_ca_file: /etc/kronika/bucket/ca.crt
{{- end }}
{{- end -}}

{{- define "kronika.bucketVolume" -}}
- name: bucket
  projected:
    defaultMode: 288
    sources:
      {{- with .secretName }}
      - secret: {name: {{ quote . }}, items: [{key: credentials, path: credentials}]}
      {{- end }}
      {{- if .roleArn }}
      - serviceAccountToken: {path: token, audience: sts.amazonaws.com}
      {{- end }}
      {{- with .caSecretName }}
      - secret: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
{{- end -}}
