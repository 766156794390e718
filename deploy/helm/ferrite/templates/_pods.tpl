{{- define "ferrite.podSecurityContext" -}}
runAsNonRoot: true
{{- if not .Values.arbitraryUser }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- /* Adds anti-affinity to `affinity`, because the scheduler skips both spread constraints on machines without a zone label. */ -}}
{{- define "ferrite.affinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- $rules := $affinity.podAntiAffinity | default dict }}
{{- $mode := .Values.podAntiAffinity | default "preferred" }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (print "ferrite" (include "ferrite.shardSuffix" .)) "app.kubernetes.io/instance" .Release.Name)) }}
{{- if eq $mode "preferred" }}{{ $term = dict "weight" 100 "podAffinityTerm" $term }}{{ end }}
{{- $key := printf "%sDuringSchedulingIgnoredDuringExecution" $mode }}
{{- $_ := set $rules $key (append (get $rules $key | default list) $term) }}
{{- set $affinity "podAntiAffinity" $rules | toYaml }}
{{- end }}

{{- /* The guard is cluster-scoped, so its name includes the namespace. */ -}}
{{- define "ferrite.rolloutGuard" -}}
{{ include "ferrite.shardName" . }}-rollout.{{ .Release.Namespace }}
{{- end }}

{{- /* A rollout begins by deleting the last pod. Unless the guard is already installed, refuse that while another pod is down. */ -}}
{{- define "ferrite.checkRollout" -}}
{{- $name := include "ferrite.shardName" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $count := min (dig "spec" "replicas" 0 $running) .Values.replicas | int }}
{{- $isGuarded := false }}
{{- if (.Values.rolloutGuard).enabled }}
{{- $isGuarded = lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" (include "ferrite.rolloutGuard" .) }}
{{- end }}
{{- $down := list }}
{{- range until $count }}
{{- $podName := printf "%s-%d" $name . }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end }}
{{- end }}
{{- if or (not $isReady) (dig "metadata" "deletionTimestamp" "" $pod) }}{{ $down = append $down $podName }}{{ end }}
{{- end }}
{{- if and $down (not $isGuarded) (not (has (printf "%s-%d" $name (sub $count 1)) $down)) }}
{{- fail (printf "not ready: %s. A rollout would stop another pod and could lose the quorum. Upgrade with --set updateStrategy=OnDelete and delete the pods that are not ready. When all are ready, upgrade with --set updateStrategy=RollingUpdate." (join ", " $down)) }}
{{- end }}
{{- end }}

{{- /* The chart cannot see who owns the slots, so it never deletes the StatefulSet of a shard. */ -}}
{{- define "ferrite.checkShards" -}}
{{- $name := include "ferrite.name" . }}
{{- $first := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $before := dig "metadata" "annotations" "ferrite/shards" "1" $first | int }}
{{- range untilStep (include "ferrite.shards" . | int) $before 1 }}
{{- $set := printf "%s-s%d" $name . }}
{{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace $set }}
{{- fail (printf "shards is %s, but shard %d is installed and may own slots. Run `ferrite shard remove %d` in a pod, then `kubectl delete statefulset %s`, and upgrade again." (include "ferrite.shards" $) . . $set) }}
{{- end }}
{{- end }}
{{- range list "shards" "shard-id" "first-shard" }}
{{- if hasKey ($.Values.settings | default dict) . }}{{ fail (printf "settings.%s is set by the chart: use the value shards" .) }}{{ end }}
{{- end }}
{{- end }}

{{- /* Refuses values with which the nodes could form a second cluster, vote from another region, or replace its members. */ -}}
{{- define "ferrite.checkRegions" -}}
{{- $name := include "ferrite.name" . }}
{{- $join := .Values.join | default "" }}
{{- $joined := dig "metadata" "annotations" "ferrite/join" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if and $joined (ne $joined $join) }}{{ fail (printf "this release belongs to the cluster %s: keep join=%s" $joined $joined) }}{{ end }}
{{- if and .Values.otherRegions (not $join) }}{{ fail "otherRegions needs join, so that this release never forms a second cluster" }}{{ end }}
{{- if and $join (not .Values.region) }}{{ fail "join needs region" }}{{ end }}
{{- range .Values.otherRegions }}
{{- if eq .name $name }}{{ fail (printf "another region's release is also named %s, but node names must be unique: choose another release name" $name) }}{{ end }}
{{- end }}
{{- if and $join (ne $join $name) (not (and .Values.auth.existingSecret (or .Values.tls.existingSecret .Values.tls.issuerRef))) }}
{{- fail "join needs the cluster's password and CA: set auth.existingSecret, and tls.existingSecret or tls.issuerRef" }}
{{- end }}
{{- end }}
