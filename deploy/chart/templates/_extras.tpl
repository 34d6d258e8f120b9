{{/* The user's own labels, annotations, volumes and variables. `--reuse-values` of an earlier chart lacks these values. */}}

{{/* Takes a list of the root and the name of the value with this pod's labels. */}}
{{- define "kronika.extraPodLabels" -}}
{{- $labels := dict -}}
{{- range $source := list "commonLabels" (last .) -}}
{{- range $key, $value := index (first $).Values $source -}}
{{- if hasKey (include "kronika.brokerLabels" (first $) | fromYaml) $key -}}
{{- fail (printf "%s: the chart selects pods by the label %s; leave it out" $source $key) -}}
{{- end -}}
{{- $_ := set $labels $key $value -}}
{{- end -}}
{{- end -}}
{{- with $labels }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "kronika.jobPodMetadata" -}}
labels: {{- include "kronika.labels" . | nindent 2 }}
  {{- include "kronika.extraPodLabels" (list . "jobPodLabels") | nindent 2 }}
annotations: {{ .Values.jobPodAnnotations | default dict | toJson }}
{{- end -}}

{{- define "kronika.extraVolumes" -}}
{{- range .Values.extraVolumes -}}
{{- if has .name (list "data" "run" "tls" "account" "bucket" "mirror-profiles") -}}
{{- fail (printf "extraVolumes: the chart uses the volume %s; choose another name" .name) -}}
{{- end -}}
{{- end -}}
{{- with .Values.extraVolumes }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "kronika.extraEnv" -}}
{{- $own := "CLUSTER|NAMESPACE|DOMAIN|SERVICE_NAMES|ZONE_LABEL|POD_(NAME|IP)|NODE_(FILE|NAME)|EXTERNAL_(HOST|PORT|PORT_STEP)" -}}
{{- range .Values.extraEnv -}}
{{- if regexMatch (printf "^(%s|KRONIKA_(COMMAND_CONFIG|BROKERS|ADMIN))$" $own) .name -}}
{{- fail (printf "extraEnv: the chart uses the variable %s; choose another name" .name) -}}
{{- end -}}
{{- end -}}
{{- with .Values.extraEnv }}{{ toYaml . }}{{ end -}}
{{- end -}}
