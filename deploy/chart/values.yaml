# The chart's values; docs/operate/kubernetes.md and docs/reference/containers.md have examples.
image: kronika:local
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Number of brokers. Change it with Helm, which decommissions brokers before it removes their pods, not with `kubectl scale`.
replicas: 3

# Each broker's persistent volume. Kubernetes does not allow an upgrade to change these values.
storage:
  size: 20Gi
  className: ""
  # Further volumes of each broker for partition data, such as [{size: 500Gi, className: hdd}, {size: 500Gi}].
  further: []

tieredStorage:
  # s3://BUCKET/PREFIX. Empty: no tiered storage.
  url: ""
  # S3 endpoint of the object store. Empty: Amazon S3.
  endpoint: ""
  region: ""
  # A Secret whose key `credentials` is an AWS credentials file. A change needs no restart.
  secretName: ""
  # Alternative to secretName: the IAM role that the brokers assume with a token of their service account.
  roleArn: ""
  # STS endpoint for roleArn. Empty: AWS STS.
  stsEndpoint: ""
  # A Secret with ca.crt, for an object store with a private CA.
  caSecretName: ""

mirror:
  # A Secret with a key NAME.properties for each source profile, and the files that they name. It is mounted at /etc/kronika/mirror.
  profilesSecret: ""

schemaRegistry:
  # Runs the schema registry in every broker, with HTTPS on port 8081 of the Service.
  enabled: false

# Additional keys for the node configuration file, such as log_format or topic_defaults.
config: {}

tls:
  # A Secret with tls.crt, tls.key and ca.crt for the listeners and the admin port. Empty: the cluster's own CA issues them.
  secretName: ""

# Users to create. Each has secretName (a Secret with username and password) and acls (each item: arguments of `kronika acl add`).
# What the chart has created is deleted when it leaves this list.
users: []

zones:
  # Spreads the pods over the values of this node label, and uses the value as the broker's rack. Adds a ClusterRole to read nodes.
  enabled: false
  label: topology.kubernetes.io/zone

external:
  # LoadBalancer or NodePort: a Service for each broker. Empty: no external access.
  type: ""
  # Host name that external clients connect to. {ordinal} stands for the pod's number, also in the annotations.
  host: ""
  # Port of each load balancer. With NodePort, the port of pod 0; the other pods use the following ports.
  port: 9095
  # Local: brokers see the clients' own addresses. With NodePort, only the node of a pod then reaches it. Empty: Cluster.
  trafficPolicy: ""
  annotations: {}

serviceMonitor:
  enabled: false
  # A Secret with username and password. The chart creates this user, with permission to describe the cluster.
  secretName: ""
  labels: {}

# Maximum time that a terminating pod waits for other brokers, if stopping it would make a partition unavailable.
stopWaitSeconds: 300
# How long clients may cache a pod's previous address. No broker is stopped sooner than this after the previous one became ready.
dnsCacheSeconds: 35

# A broker's memory budget is three quarters of limits.memory, or of the node's memory if there is no limit (docs/reference/hosts.md).
# A new broker chooses its shards by requests.cpu: none below 8.
resources:
  requests:
    cpu: 500m
    memory: 2Gi

# Added to the broker's container and its init container, in the format of a pod's env, envFrom, volumes and volumeMounts.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# For all pods, and the chart's other namespaced objects.
commonLabels: {}
# For the brokers' pods.
podLabels: {}
podAnnotations: {}
# For the pods of the hook jobs.
jobPodLabels: {}
jobPodAnnotations: {}
# For the bootstrap Service, and for the brokers' ServiceAccount.
serviceAnnotations: {}
serviceAccountAnnotations: {}

# Omits runAsUser, runAsGroup and fsGroup, so that OpenShift assigns ids from the namespace's range.
openShift: false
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
