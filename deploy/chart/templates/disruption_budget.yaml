# Nodes are drained of one broker at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "kronika.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "kronika.brokerLabels" . | nindent 6 }}
