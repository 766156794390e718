{{- define "ferrite.name" -}}
{{- if contains "ferrite" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-ferrite" (.Release.Name | trunc 32 | trimSuffix "-") }}{{ end }}
{{- end }}

{{- /* With --reuse-values from an older release, the value is missing. */ -}}
{{- define "ferrite.shards" -}}
{{ .Values.shards | default 1 | int }}
{{- end }}

{{- /* An empty result means false. */ -}}
{{- define "ferrite.isSharded" -}}
{{- if gt (include "ferrite.shards" . | int) 1 }}
{{- if (.Values.sentinel).enabled }}{{ fail "sentinel.enabled cannot be combined with shards: Sentinel clients do not follow MOVED" }}{{ end }}yes
{{- end }}
{{- end }}

{{- /* Templates for one shard get its ID as .Shard. The first shard has the names and labels of an unsharded cluster. */ -}}
{{- define "ferrite.shardSuffix" -}}
{{ if .Shard }}-s{{ .Shard }}{{ end }}
{{- end }}

{{- define "ferrite.shardName" -}}
{{ include "ferrite.name" . }}{{ include "ferrite.shardSuffix" . }}
{{- end }}

{{- /* A StatefulSet's selector cannot be narrowed later, so further shards must not match that of the first. */ -}}
{{- define "ferrite.selector" -}}
app.kubernetes.io/name: ferrite{{ include "ferrite.shardSuffix" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* A label selector for this shard and all lower ones. It does not depend on `shards`. */ -}}
{{- define "ferrite.shardsUpTo" -}}
{{- if .Shard -}}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values:
      {{- range until (add1 .Shard | int) }}
      - ferrite{{ include "ferrite.shardSuffix" (dict "Shard" .) }}
      {{- end }}
matchLabels:
  app.kubernetes.io/instance: {{ .Release.Name }}
{{- else -}}
matchLabels: {{- include "ferrite.selector" . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* Argo CD cannot run the check for a lowered `shards`. So a further shard has its own copy of all that it needs, which is never pruned. */ -}}
{{- define "ferrite.keepShard" -}}
{{- if .Shard }}
  annotations: { argocd.argoproj.io/sync-options: Prune=false }
{{- end }}
{{- end }}

{{- define "ferrite.serviceDomain" -}}
svc.{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{- define "ferrite.labels" -}}
{{ include "ferrite.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end }}

{{- define "ferrite.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "ferrite.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "ferrite.name" .)) }}
{{- end }}

{{- define "ferrite.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "ferrite.name" .)) }}
{{- end }}

{{- /* With cert-manager, each shard has its own certificate. */ -}}
{{- define "ferrite.shardTlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "ferrite.shardName" .)) }}
{{- end }}

{{- /* Half of a memory limit such as 1Gi or 768Mi, in maxmemory syntax. */ -}}
{{- define "ferrite.maxmemory" -}}
{{- if .Values.maxmemory }}{{ .Values.maxmemory }}
{{- else }}
{{- $limit := dig "limits" "memory" "0Mi" (.Values.resources | default dict) | toString }}
{{- if hasSuffix "Gi" $limit }}{{ printf "%dmb" (mulf (trimSuffix "Gi" $limit | float64) 512 | int64) }}
{{- else if hasSuffix "Mi" $limit }}{{ printf "%dmb" (divf (trimSuffix "Mi" $limit | float64) 2 | int64) }}
{{- else }}{{ fail (printf "resources.limits.memory is %s: specify it in Gi or Mi, or set maxmemory" $limit) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Converts a size of Ferrite (4gb) or of Kubernetes (10Gi) to bytes. */ -}}
{{- define "ferrite.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . }}
{{- $bytes := trimSuffix $unit . | float64 }}
{{- $power := get (dict "k" 1 "m" 2 "g" 3 "t" 4 "p" 5 "e" 6) ($unit | lower | trunc 1) | default 0 }}
{{- range until $power }}{{ $bytes = mulf $bytes (ternary 1024 1000 (eq (len $unit) 2)) }}{{ end }}
{{- $bytes }}
{{- end }}

{{- /* Fails unless the volume holds the segment files at the quota, two snapshots and the log. */ -}}
{{- define "ferrite.maxdisk" -}}
{{- $quota := include "ferrite.bytes" .Values.maxdisk | float64 }}
{{- $memory := include "ferrite.bytes" (include "ferrite.maxmemory" . | trim) | float64 }}
{{- $neededGi := addf 2 (divf (addf (mulf 1.5 $quota) (mulf 3 $memory)) 1073741824) }}
{{- $volumeGi := divf (include "ferrite.bytes" .Values.storage.size | float64) 1073741824 }}
{{- if and (gt $quota 0.0) (lt $volumeGi $neededGi) }}
{{- fail (printf "maxdisk %s needs a storage.size of at least %.0fGi, but it is %s" .Values.maxdisk (ceil $neededGi) .Values.storage.size) }}
{{- end }}
{{- .Values.maxdisk }}
{{- end }}

{{- /* Formats a setting: YAML parses yes as true, and Helm parses every number as a float. */ -}}
{{- define "ferrite.setting" -}}
{{- if kindIs "bool" . }}{{ ternary "yes" "no" . }}
{{- else if kindIs "float64" . }}{{ if eq . (floor .) }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- else }}{{ . }}
{{- end }}
{{- end }}

{{- /* An empty result means false. */ -}}
{{- define "ferrite.hasHttpTls" -}}
{{- if dig "http-tls" "no" (.Values.settings | default dict) | toString | regexMatch "^(?i:yes|true|1)$" }}yes{{ end }}
{{- end }}

{{- /* An empty result means false. `answers` is the older name; with --reuse-values, either key may be missing. */ -}}
{{- define "ferrite.hasAnswers" -}}
{{- if or (.Values.semanticCache).enabled (.Values.answers).enabled }}
{{- if not (or .Values.http.tokensSecret (hasKey (.Values.settings | default dict) "auth-token")) }}
{{- fail "semanticCache.enabled (or answers.enabled) needs http.tokensSecret: without a token, nodes reject requests from other pods" }}
{{- end }}yes
{{- end }}
{{- end }}
