# docs/operating/kubernetes.md explains how to use the chart. The defaults produce the same resources as deploy/kubernetes/base.

image:
  repository: ferrite
  # If empty, the chart's version is used.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Number of shards, each with its own StatefulSet. Above 1, clients need cluster mode, and sharding cannot be turned off again.
shards: 1
# Number of nodes in each shard. Use an odd number: 3 tolerate one failure, 5 tolerate two.
replicas: 3
# Number of nodes that form a new cluster. Do not change it when `replicas` changes.
foundingMembers: 3

# The region of this release's nodes, for a standby. Nodes then announce their DNS names to clients.
region: ""
# The name of the first StatefulSet of an existing cluster, which may be this release's own. If set, the release never forms a cluster.
join: ""
# The cluster's releases in other regions, such as [{name: ferrite-west, domain: ferrite.svc.west.local, cidr: 10.1.0.0/16}]:
# the name of the first StatefulSet, the DNS domain of its namespace, and the addresses of its pods.
otherRegions: []

auth:
  # Secret with `password` (of the default user) and `join-token`. If empty, one is generated and kept. `helm template` and Argo CD require it.
  existingSecret: ""
  # Secret with `users.acl`, the users of the cluster. They replace the password.
  aclSecret: ""
  # The user that removes members before a scale-down. It logs in with `password`.
  user: default

tls:
  # Secret with tls.crt, tls.key and ca.crt. If empty, cert-manager creates it.
  existingSecret: ""
  # With cert-manager: an existing issuer, such as {name: ca, kind: ClusterIssuer}. If empty, a dedicated CA is created.
  issuerRef: {}
  # With cert-manager: the number of node names in the certificate, which limits the cluster's size.
  nodesMax: 5
  # Whether clients without TLS are rejected.
  required: false

atRest:
  # Secret with `kek`, which enables encryption of the volumes' data. It cannot be disabled afterwards.
  existingSecret: ""

http:
  # Secret with `tokens`, for the HTTP API.
  tokensSecret: ""

semanticCache:
  # Exposes the semantic cache on port 3000 of the Service. It needs http.tokensSecret.
  enabled: false
# The older name of semanticCache. The cache is exposed if either is enabled.
answers:
  enabled: false

clusterClients:
  # Serves clients in Redis Cluster mode on ports 7379 and 7380 (TLS), also without shards. Nodes then announce their DNS names to clients.
  enabled: false

sentinel:
  # Serves the Sentinel protocol on ports 26379 and 26380 (TLS). Nodes then announce their DNS names to clients.
  enabled: false
  masterName: mymaster

storage:
  size: 10Gi
  # If empty, the default storage class is used.
  className: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }
# If empty, half of the memory limit.
maxmemory: ""
# The quota for values that move to disk at maxmemory, such as 4gb. If empty, all data stays in memory.
maxdisk: ""

# Any other setting from docs/reference/configuration.md, such as loglevel: debug
settings: {}

# How long a stopping node keeps serving, so that Kubernetes can stop sending it new connections.
shutdownDelaySeconds: 5
# How long a starting node may take to load its snapshot and log.
startupSeconds: 3600

# The DNS domain of the Kubernetes cluster. It is part of the names that nodes announce, and of certificates.
clusterDomain: cluster.local

service:
  type: ClusterIP
  # ClientIP sends all connections from a pod to one node; None spreads them.
  sessionAffinity: None
  annotations: {}

networkPolicy:
  enabled: true
  # Allow pods from namespaces with these labels, in addition to this namespace.
  clientNamespaces: { ferrite-clients: allowed }
  metricsNamespaces: { kubernetes.io/metadata.name: monitoring }

monitoring:
  # Creates a ServiceMonitor and a PrometheusRule for the Prometheus operator.
  enabled: false
  interval: 15s
  # Labels by which Prometheus selects both. kube-prometheus-stack needs {release: <the name of its own Helm release>}.
  labels: {}

backup:
  # Creates a CronJob that writes backups to either s3Url or existingClaim.
  enabled: false
  # For example, s3://bucket/prefix/
  s3Url: ""
  # The name of a PersistentVolumeClaim.
  existingClaim: ""
  schedule: "0 */6 * * *"
  keep: 28
  timeoutSeconds: 18000
  # Secret with environment variables: FERRITE_BACKUP_KEY to encrypt the backups, and AWS_* for S3.
  existingSecret: ""
  # With atRest, the job fails without FERRITE_BACKUP_KEY unless this is true.
  allowPlaintext: false
  # A user whose password is FERRITE_PASSWORD in that Secret. If empty, auth.user is used.
  user: ""
  # An existing service account, such as one with a role for S3.
  serviceAccountName: ""
  # If empty, the job requests 100m of CPU and 256Mi of memory, and has the memory limit of a node.
  resources: {}

rolloutGuard:
  # Pauses a rollout while a pod is down. It needs Kubernetes 1.30 and permission to create admission policies.
  enabled: true
# With OnDelete, a pod is updated only when you delete it.
updateStrategy: RollingUpdate

# With `required`, two nodes never share a machine. With `preferred`, they can, as in a development cluster.
podAntiAffinity: required
# Lets the platform assign the user and group, as OpenShift requires.
arbitraryUser: false

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
