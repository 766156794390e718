# Clients: pods in this namespace, and in namespaces labelled ferrite-clients=allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ferrite-clients }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector: { matchLabels: { ferrite-clients: allowed } }
      ports: [{ port: redis }, { port: rediss }]
---
# Traffic between the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ferrite-peers }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
      ports: [{ port: peer }, { port: gossip }, { port: pings, protocol: UDP }]
---
# Metrics: pods in the namespace "monitoring". The kubelet's probes come from the pod's own host, which is always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ferrite-metrics }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
      ports: [{ port: http }]
