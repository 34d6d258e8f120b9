# Runs after Helm's changes: makes the users of `users` and of the ServiceMonitor. Also without any, to remove the last one.
{{- $users := .Values.users | default list }}
{{- if .Values.serviceMonitor.enabled }}
{{- $secret := required "serviceMonitor.secretName: name a Secret with username and password" .Values.serviceMonitor.secretName }}
{{- $users = append $users (dict "secretName" $secret "acls" (list "--cluster --operation describe")) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "kronika.metadata" (list . "-users") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata: {{- include "kronika.jobPodMetadata" . | nindent 6 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ include "kronika.name" . }}
      {{- include "kronika.pod" (list . (not $users)) | nindent 6 }}
        {{- range $number, $user := $users }}
        - name: user-{{ $number }}
          secret:
            secretName: {{ quote $user.secretName }}
            items: [{key: username, path: username}, {key: password, path: password}]
        {{- end }}
      containers:
        - name: users
          {{- include "kronika.container" (list . "users") | nindent 10 }}
            {{- range $number, $user := $users }}
            - {name: user-{{ $number }}, mountPath: /etc/kronika/users/{{ $number }}, readOnly: true}
            {{- end }}
          env: {{- include "kronika.environment" . | nindent 12 }}
          {{- $arguments := list }}
          {{- range $number, $user := $users }}
          {{- range $user.acls }}{{ $arguments = append $arguments (printf "%d %s" $number .) }}{{ end }}
          {{- end }}
          args: {{ toJson $arguments }}
