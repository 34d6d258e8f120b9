# Has the Prometheus Operator scrape every broker, ready or not.
{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "kronika.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{- $metadata := include "kronika.metadata" (list . "") | fromYaml }}
metadata: {{ mergeOverwrite $metadata (dict "labels" (.Values.serviceMonitor.labels | default dict)) | toJson }}
spec:
  selector:
    matchLabels: {{- include "kronika.brokerLabels" . | nindent 6 }}
  endpoints:
    - port: admin
      scheme: https
      interval: 15s
      basicAuth:
        username: {name: {{ quote .Values.serviceMonitor.secretName }}, key: username}
        password: {name: {{ quote .Values.serviceMonitor.secretName }}, key: password}
      tlsConfig:
        serverName: {{ $name }}.{{ .Release.Namespace }}.svc
        {{- with .Values.tls.secretName }}
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        {{- else }}
        ca: {configMap: {name: {{ $name }}-ca, key: ca.crt}}
        {{- end }}
      relabelings:
        # The alerts and dashboards look for jobs whose names begin with "kronika".
        - {action: replace, targetLabel: job, replacement: kronika/{{ .Release.Namespace }}/{{ .Release.Name }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
