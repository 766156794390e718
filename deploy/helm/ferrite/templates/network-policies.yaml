{{- if .Values.networkPolicy.enabled }}
{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.shardName" . }}-clients
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  podSelector:
    matchLabels: {{- include "ferrite.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
        {{- with .Values.networkPolicy.clientNamespaces }}
        - namespaceSelector: { matchLabels: {{ toJson . }} }
        {{- end }}
        {{- /* A standby sends its cluster clients to the voters, and the CLI asks every member. */}}
        {{- range .Values.otherRegions }}
        - ipBlock: { cidr: {{ .cidr }} }
        {{- end }}
      ports:
        - port: redis
        - port: rediss
        {{- if include "ferrite.hasAnswers" . }}
        - port: answers
        {{- end }}
        {{- if (.Values.clusterClients).enabled }}
        - port: cluster
        - port: cluster-tls
        {{- end }}
        {{- if (.Values.sentinel).enabled }}
        - port: sentinel
        - port: sentinel-tls
        {{- end }}
---
# Traffic between the nodes of this shard and all lower ones.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.shardName" . }}-peers
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  podSelector: {{- include "ferrite.shardsUpTo" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {{- include "ferrite.shardsUpTo" . | nindent 12 }}
        {{- range .Values.otherRegions }}
        - ipBlock: { cidr: {{ .cidr }} }
        {{- end }}
      ports: [{ port: peer }, { port: gossip }, { port: pings, protocol: UDP }]
{{- /* An empty selector would match all namespaces. */}}
{{- if .Values.networkPolicy.metricsNamespaces }}
---
# The kubelet's probes come from the pod's own host, which is always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ferrite.shardName" . }}-metrics
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  podSelector:
    matchLabels: {{- include "ferrite.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: { matchLabels: {{ toJson .Values.networkPolicy.metricsNamespaces }} }
      ports: [{ port: http }]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
