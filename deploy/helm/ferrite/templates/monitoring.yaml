{{- if .Values.monitoring.enabled }}
{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
{{- $labels := merge (include "ferrite.labels" . | fromYaml) (.Values.monitoring.labels | default dict) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "ferrite.shardName" . }}
  labels: {{- toYaml $labels | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  selector:
    matchLabels:
      {{- include "ferrite.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      path: /metrics
      {{- if include "ferrite.hasHttpTls" . }}
      scheme: https
      tlsConfig:
        ca: { secret: { name: {{ include "ferrite.tlsSecret" . }}, key: ca.crt } }
        # Pods are scraped by IP address, which their certificates do not cover.
        serverName: {{ include "ferrite.name" . }}
      {{- end }}
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        {{- /* Each shard has its own Service, and so its own job. */}}
        # The alerts treat each job as one cluster.
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_service_name]
          separator: /
          targetLabel: job
{{- end }}
{{- end }}
---
{{- $labels := merge (include "ferrite.labels" . | fromYaml) (.Values.monitoring.labels | default dict) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "ferrite.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "files/ferrite-alerts.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
