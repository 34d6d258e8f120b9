# The brokers. Nothing in their template depends on `replicas`, so scaling restarts none.
{{- $name := include "kronika.name" . }}
{{- $bucket := .Values.tieredStorage | default dict }}
{{- $bucketFiles := and $bucket.url (or $bucket.secretName $bucket.roleArn $bucket.caSecretName) }}
{{- $dnsCache := hasKey .Values "dnsCacheSeconds" | ternary .Values.dnsCacheSeconds 35 | int }}
{{- $stopDelay := min $dnsCache .Values.stopWaitSeconds }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "kronika.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-brokers
  podManagementPolicy: Parallel  # none is ready before a majority runs
  minReadySeconds: {{ $dnsCache }}
  selector:
    matchLabels: {{- include "kronika.brokerLabels" . | nindent 6 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote .Values.storage.size }}}}
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- range $index, $volume := .Values.storage.further }}
    - metadata: {name: kronika-disk-{{ add1 $index }}}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $volume.size }}}}
        {{- with $volume.className | default $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- end }}
  template:
    metadata:
      labels: {{- include "kronika.brokerLabels" . | nindent 8 }}
        {{- include "kronika.extraPodLabels" (list . "podLabels") | nindent 8 }}
      annotations: {{ merge (dict "kubectl.kubernetes.io/default-container" "kronika") .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false  # it reads the authorities' keys, so only `prepare` gets it
      terminationGracePeriodSeconds: {{ add $stopDelay .Values.stopWaitSeconds 60 }}
      {{- include "kronika.pod" (list . false) | nindent 6 }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- if $bucketFiles }}{{ include "kronika.bucketVolume" $bucket | nindent 8 }}{{ end }}
        {{- with (.Values.mirror).profilesSecret }}
        - name: mirror-profiles  # optional, so that brokers still start once a migration's Secret is deleted
          secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}
        {{- end }}
        {{- include "kronika.extraVolumes" . | nindent 8 }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kronika.brokerLabels" . | nindent 20 }}
      {{- end }}
      {{- if .Values.zones.enabled }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "kronika.brokerLabels" . | nindent 14 }}
      {{- end }}
      initContainers:
        - name: prepare
          {{- include "kronika.container" (list . "prepare") | nindent 10 }}
            - {name: data, mountPath: /var/lib/kronika}
            {{- range $index, $_ := .Values.storage.further }}
            - {name: kronika-disk-{{ add1 $index }}, mountPath: /mnt/kronika-disk-{{ add1 $index }}}
            {{- end }}
            {{- if $bucketFiles }}
            - {name: bucket, mountPath: /etc/kronika/bucket, readOnly: true}
            {{- end }}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
          env: {{- include "kronika.environment" . | nindent 12 }}
            - {name: SERVICE_NAMES, value: {{ include "kronika.serviceNames" . | quote }}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - name: NODE_FILE
              value: | {{- include "kronika.nodeFile" . | nindent 16 }}
            {{- with .Values.storage.further }}
            - {name: FURTHER_VOLUMES, value: {{ len . | quote }}}
            {{- end }}
            {{- if .Values.zones.enabled }}
            - {name: ZONE_LABEL, value: {{ quote .Values.zones.label }}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- end }}
            {{- if .Values.external.type }}
            - {name: EXTERNAL_HOST, value: {{ required "external.host: set the host name that external clients connect to" .Values.external.host | quote }}}
            - {name: EXTERNAL_PORT, value: {{ quote .Values.external.port }}}
            - {name: EXTERNAL_PORT_STEP, value: {{ eq .Values.external.type "NodePort" | ternary 1 0 | quote }}}
            {{- end }}
            {{- include "kronika.extraEnv" . | nindent 12 }}
      containers:
        - name: kronika
          {{- include "kronika.container" (list . "start") | nindent 10 }}
            - {name: data, mountPath: /var/lib/kronika}
            {{- range $index, $_ := .Values.storage.further }}
            - {name: kronika-disk-{{ add1 $index }}, mountPath: /mnt/kronika-disk-{{ add1 $index }}}
            {{- end }}
            {{- if (.Values.mirror).profilesSecret }}
            - {name: mirror-profiles, mountPath: /etc/kronika/mirror, readOnly: true}
            {{- end }}
            {{- if $bucketFiles }}
            - {name: bucket, mountPath: /etc/kronika/bucket, readOnly: true}
            {{- end }}
          env: {{- include "kronika.environment" . | nindent 12 }}
            - {name: KRONIKA_BROKERS, value: "$(POD_NAME).$(DOMAIN):9093"}
            - {name: KRONIKA_ADMIN, value: "$(POD_NAME).$(DOMAIN):9644"}
            {{- if and ((.Values.resources).requests).cpu (not (hasKey (.Values.config | default dict) "reserved_cores")) }}
            - {name: KRONIKA_RESERVED_CORES, valueFrom: {resourceFieldRef: {resource: requests.cpu}}}
            {{- end }}
            {{- include "kronika.extraEnv" . | nindent 12 }}
          ports:
            - {name: kafka, containerPort: 9094}
            - {name: kafka-mtls, containerPort: 9093}
            - {name: peer, containerPort: 9192}
            - {name: admin, containerPort: 9644}
            {{- if (.Values.schemaRegistry).enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if .Values.external.type }}
            - {name: external, containerPort: 9095}
            {{- end }}
          startupProbe:
            httpGet: {scheme: HTTPS, port: admin, path: /livez}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {scheme: HTTPS, port: admin, path: /livez}
            timeoutSeconds: 10
            failureThreshold: 12
          readinessProbe:
            httpGet: {scheme: HTTPS, port: admin, path: /readyz/replicas}
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec: {command: [/usr/local/share/kronika/pod/before_stop.sh, {{ quote .Values.stopWaitSeconds }}, {{ quote $stopDelay }}]}
