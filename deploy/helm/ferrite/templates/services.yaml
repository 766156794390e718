{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
# The Service for clients. It contains the ready nodes, each of which accepts reads and writes.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ferrite.shardName" . }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
  {{- /* Cluster clients need only one entry point, so further shards get no load balancer. */}}
  {{- if and .Values.service.annotations (not $id) }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
  {{- end }}
spec:
  {{- if and (ne .Values.service.type "ClusterIP") (not $id) }}
  type: {{ .Values.service.type }}
  {{- end }}
  {{- $affinity := .Values.service.sessionAffinity | default "None" }}
  sessionAffinity: {{ $affinity }}
  {{- if eq $affinity "ClientIP" }}
  sessionAffinityConfig: { clientIP: { timeoutSeconds: 86400 } }
  {{- end }}
  selector: {{- include "ferrite.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: rediss, port: 6380, targetPort: rediss }
    {{- if (.Values.clusterClients).enabled }}
    - { name: cluster, port: 7379, targetPort: cluster }
    - { name: cluster-tls, port: 7380, targetPort: cluster-tls }
    {{- end }}
    {{- if (.Values.sentinel).enabled }}
    - { name: sentinel, port: 26379, targetPort: sentinel }
    - { name: sentinel-tls, port: 26380, targetPort: sentinel-tls }
    {{- end }}
    {{- if include "ferrite.hasAnswers" . }}
    - { name: answers, port: 3000, targetPort: answers }
    {{- end }}
---
# The Service for peer discovery. It contains all nodes, because they must find each other before any is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ferrite.shardName" . }}-nodes
  labels:
    {{- include "ferrite.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
  {{- include "ferrite.keepShard" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "ferrite.selector" . | nindent 4 }}
  ports:
    - { name: peer, port: 16379, targetPort: peer }
    - { name: http, port: 8080, targetPort: http }
{{- end }}
{{- end }}
