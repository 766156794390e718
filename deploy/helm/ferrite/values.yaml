# docs/operating/kubernetes.md tells of each. With these defaults the chart gives what deploy/kubernetes/base does.

image:
  repository: ferrite
  # Empty: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Nodes. An odd number: 3 go on when one is lost, 5 when two are.
replicas: 3
# Who forms a new cluster. It stays as it is when `replicas` changes.
foundingMembers: 3

auth:
  # Secret with `password` (of the default user in a new cluster) and `join-token`. Empty: made, and kept.
  existingSecret: ""
  # Secret with `users.acl`, the first users of a new cluster. They take the place of the password.
  aclSecret: ""
  # Who takes nodes out of the cluster before it gets smaller, with `password`.
  user: default

tls:
  # Secret with tls.crt, tls.key and ca.crt. Empty: cert-manager makes it.
  existingSecret: ""
  # With cert-manager: an issuer that is there already, such as {name: ca, kind: ClusterIssuer}. Empty: an authority of its own.
  issuerRef: {}
  # With cert-manager: as many nodes are named in the certificate.
  nodesMax: 5
  # Whether clients without TLS are refused.
  required: false

atRest:
  # Secret with `kek`: what is on the volumes is encrypted. There is no way back.
  existingSecret: ""

http:
  # Secret with `tokens`, for the routes over HTTP.
  tokensSecret: ""

answers:
  # The semantic cache for clients, on port 3000 of the Service. It wants http.tokensSecret.
  enabled: false

storage:
  size: 10Gi
  # Empty: the cluster's default.
  className: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }
# Empty: half of the memory limit. For a semantic cache, whose index is not counted, give a third.
maxmemory: ""

# Any other setting of docs/reference/configuration.md by its name, such as loglevel: debug
settings: {}

# How long clients are served by a node that is told to stop: until nobody sends new ones.
shutdownDelaySeconds: 5
# For as long a node may read its log and its snapshot.
startupSeconds: 3600

service:
  type: ClusterIP
  # ClientIP: the connections of one pod go to one node. None: to any. Empty: ClientIP for the type ClusterIP, else None.
  sessionAffinity: ""
  annotations: {}

networkPolicy:
  enabled: true
  # Besides the pods of this namespace: those of namespaces with these labels.
  clientNamespaces: { ferrite-clients: allowed }
  metricsNamespaces: { kubernetes.io/metadata.name: monitoring }

monitoring:
  # ServiceMonitor and PrometheusRule of the Prometheus operator.
  enabled: false
  interval: 15s

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
