# The chart's values; docs/operate/kubernetes.md has examples.
image: kronika:local
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Brokers. Change it with Helm, which decommissions first, and not with `kubectl scale`.
replicas: 3

# Of each broker. Kubernetes lets no upgrade change these.
storage:
  size: 20Gi
  className: ""

tieredStorage:
  # s3://BUCKET/PREFIX. Empty: none.
  url: ""
  # Empty: Amazon's.
  endpoint: ""
  region: ""
  # A Secret whose key `credentials` is an AWS credentials file. A change needs no restart.
  secretName: ""
  # Instead of it: the IAM role that the brokers assume with a token of their service account.
  roleArn: ""
  # Where they assume it. Empty: at Amazon.
  stsEndpoint: ""
  # A Secret with ca.crt, for a store with a private authority.
  caSecretName: ""

# More keys of the node file, such as log_format or topic_defaults.
config: {}

tls:
  # A Secret with tls.crt, tls.key and ca.crt for the listeners and the admin port. Empty: the cluster's own authority issues them.
  secretName: ""

# Each has secretName, a Secret with username and password; and acls, each the words of one `kronika acl add`.
users: []

zones:
  # Spreads the pods over the values of this node label, and makes that each broker's rack. Adds a ClusterRole that gets nodes.
  enabled: false
  label: topology.kubernetes.io/zone

external:
  # LoadBalancer or NodePort: a Service for each broker. Empty: none.
  type: ""
  # What clients outside dial. {ordinal} stands for the pod's number, also in the annotations.
  host: ""
  # Of each load balancer; with NodePort that of pod 0, and the others take the next ones.
  port: 9095
  annotations: {}

serviceMonitor:
  enabled: false
  # A Secret with username and password. The user is made, and may describe the cluster.
  secretName: ""
  labels: {}

# For so long a pod that is to stop waits for brokers without which a partition would halt.
stopWaitSeconds: 300

# A broker's memory budget is three quarters of limits.memory, or without a limit of the node's memory (docs/operate/operate.md).
resources:
  requests:
    cpu: 500m
    memory: 2Gi
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
nodeSelector: {}
tolerations: []
# Empty: brokers prefer different nodes.
affinity: {}
clusterDomain: cluster.local
