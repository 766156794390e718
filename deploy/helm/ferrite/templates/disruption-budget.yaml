{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
# Evict one pod at a time to keep a quorum. A pod that is not ready can always be evicted.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "ferrite.shardName" . }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "ferrite.selector" . | nindent 6 }}
{{- end }}
{{- end }}
