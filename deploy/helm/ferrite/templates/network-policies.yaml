{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.name" . }}-clients
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  podSelector: {{- include "ferrite.allShards" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
        {{- with .Values.networkPolicy.clientNamespaces }}
        - namespaceSelector: { matchLabels: {{ toJson . }} }
        {{- end }}
      ports:
        - port: redis
        - port: rediss
        {{- if include "ferrite.hasAnswers" . }}
        - port: answers
        {{- end }}
        {{- if (.Values.sentinel).enabled }}
        - port: sentinel
        - port: sentinel-tls
        {{- end }}
---
# Traffic between the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.name" . }}-peers
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  podSelector: {{- include "ferrite.allShards" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {{- include "ferrite.allShards" . | nindent 12 }}
      ports: [{ port: peer }, { port: gossip }, { port: pings, protocol: UDP }]
{{- /* An empty selector would match all namespaces. */}}
{{- if .Values.networkPolicy.metricsNamespaces }}
---
# The kubelet's probes come from the pod's own host, which is always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.name" . }}-metrics
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  podSelector: {{- include "ferrite.allShards" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: { matchLabels: {{ toJson .Values.networkPolicy.metricsNamespaces }} }
      ports: [{ port: http }]
{{- end }}
{{- end }}
