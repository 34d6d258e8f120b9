# Runs before Helm changes anything: founds the cluster once, and decommissions the brokers whose pods will go.
# It must not wait for tls.secretName: a Certificate of the same release is created only after this hook.
{{- $name := include "kronika.name" . }}
{{- define "kronika.membersHook" }}
  {{- include "kronika.metadata" (list . "-members") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "kronika.membersHook" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "kronika.membersHook" . }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ include "kronika.name" . }}], verbs: [get]}
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-cluster], verbs: [get, patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-ca], verbs: [get, patch]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "kronika.membersHook" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-members}
subjects: [{kind: ServiceAccount, name: {{ $name }}-members}]
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "kronika.membersHook" . }}
    helm.sh/hook-weight: "1"
spec:
  backoffLimit: 1
  template:
    metadata: {{- include "kronika.jobPodMetadata" . | nindent 6 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-members
      terminationGracePeriodSeconds: 1  # the next one may want the opposite
      {{- include "kronika.pod" (list . true) | nindent 6 }}
      {{- range $list, $script := dict "initContainers" "found" "containers" "scale" }}
      {{ $list }}:
        - name: {{ $script }}
          {{- include "kronika.container" (list $ $script) | nindent 10 }}
          env: {{- include "kronika.environment" $ | nindent 12 }}
            - {name: REPLICAS, value: {{ quote $.Values.replicas }}}
      {{- end }}
