{{/* Names, labels, and what the brokers' and the jobs' pods share. */}}

{{- define "kronika.name" -}}
{{- $name := ternary .Release.Name (printf "%s-kronika" .Release.Name) (contains "kronika" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,47}$" $name) -}}
{{- fail (printf "%s is not a valid Service name: use a release name of up to 40 characters, a letter first, no dots" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "kronika.domain" -}}
{{ include "kronika.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "kronika.serviceNames" -}}
{{- $name := include "kronika.name" . -}}
{{- $long := printf "%s.%s" $name .Release.Namespace -}}
{{ $name }},{{ $long }},{{ $long }}.svc,{{ $long }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "kronika.labels" -}}
app.kubernetes.io/name: kronika
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "kronika.brokerLabels" -}}
{{ include "kronika.labels" . }}
app.kubernetes.io/component: broker
{{- end -}}

{{/* Takes a list of the root and the name's ending. Ends with the labels, so that more can follow. */}}
{{- define "kronika.metadata" -}}
name: {{ include "kronika.name" (first .) }}{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "kronika.labels" (first .) | nindent 2 }}
  {{- with (first .).Values.commonLabels }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end -}}

{{/* Takes a list of the root and whether the pod can start without tls.secretName. Ends with the volumes, so that more can follow. */}}
{{- define "kronika.pod" -}}
{{- $tlsOptional := last . -}}
{{- with first . -}}
enableServiceLinks: false
{{- if .Values.openShift }}
securityContext: {{ omit (.Values.podSecurityContext | default dict) "runAsUser" "runAsGroup" "fsGroup" | toJson }}
{{- else }}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- end }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
volumes:
  - {name: run, emptyDir: {medium: Memory, sizeLimit: 32Mi}}
  {{- with .Values.tls.secretName }}
  - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288, optional: {{ $tlsOptional }}}}
  {{- end }}
{{- end -}}
{{- end -}}

{{/* Takes a list of the root and a script of deploy/image/pod. Ends with the mounts, so that more can follow. */}}
{{- define "kronika.container" -}}
{{- $values := (first .).Values -}}
image: {{ quote $values.image }}
imagePullPolicy: {{ $values.imagePullPolicy }}
command: [/usr/local/share/kronika/pod/{{ last . }}.sh]
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- if has (last .) (list "prepare" "start") }}
resources: {{ toJson $values.resources }}
{{- with $values.extraEnvFrom }}
envFrom: {{ toJson . }}
{{- end }}
{{- else }}
resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {cpu: "1", memory: 256Mi}}
{{- end }}
volumeMounts:
  - {name: run, mountPath: /run/kronika}
  {{- if $values.tls.secretName }}
  - {name: tls, mountPath: /etc/kronika/tls, readOnly: true}
  {{- end }}
  {{- if has (last .) (list "prepare" "start") }}
  {{- with $values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
  {{- end }}
{{- end -}}

{{- define "kronika.environment" -}}
- {name: CLUSTER, value: {{ include "kronika.name" . }}}
- {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
- {name: DOMAIN, value: {{ include "kronika.domain" . }}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: KRONIKA_COMMAND_CONFIG, value: /run/kronika/client-kronika-chart/client.properties}
{{- end -}}
