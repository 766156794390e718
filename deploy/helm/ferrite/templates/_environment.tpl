{{- /* The environment variables that the chart sets. */ -}}
{{- define "ferrite.ownEnvironment" -}}
{{- $name := include "ferrite.name" . }}
{{- $shard := include "ferrite.shardName" . }}
- { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
- { name: FERRITE_NODE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: FERRITE_SEEDS, value: "{{ $shard }}-nodes:16379{{ range .Values.otherRegions }},{{ .name }}{{ include "ferrite.shardSuffix" $ }}-nodes.{{ .domain }}:16379{{ end }}" }
{{- if not .Values.join }}
- { name: FERRITE_EXPECTED_MEMBERS, value: {{ .Values.foundingMembers | quote }} }
{{- end }}
- { name: FERRITE_FOUNDED_FILE, value: /etc/ferrite/founded/founded }
- { name: FERRITE_CLUSTER_TOKEN, value: {{ .Values.join | default $name | quote }} }
{{- with .Values.region }}
- { name: FERRITE_REGION, value: {{ quote . }} }
{{- end }}
- name: FERRITE_JOIN_TOKEN
  valueFrom: { secretKeyRef: { name: {{ include "ferrite.authSecret" . }}, key: join-token } }
- name: FERRITE_REQUIREPASS
  valueFrom: { secretKeyRef: { name: {{ include "ferrite.authSecret" . }}, key: password } }
# For the CLI in the container: kubectl exec {{ $name }}-0 -- ferrite status
- name: FERRITE_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "ferrite.authSecret" . }}, key: password } }
- { name: FERRITE_PEER_BIND, value: $(POD_IP) }
{{- if .Shard }}
{{- $first := list }}
{{- range until (int .Values.foundingMembers) }}
{{- $first = append $first (printf "%s-%d=%s-%d.%s-nodes:16379" $name . $name . $name) }}
{{- end }}
- { name: FERRITE_SHARD_ID, value: {{ quote .Shard }} }
- { name: FERRITE_FIRST_SHARD, value: {{ join "," $first | quote }} }
{{- else if include "ferrite.isSharded" . }}
# Only the first shard has the count, so that raising it restarts no other shard.
- { name: FERRITE_SHARDS, value: {{ include "ferrite.shards" . | quote }} }
{{- end }}
{{- if or (include "ferrite.isSharded" .) (.Values.clusterClients).enabled (.Values.sentinel).enabled .Values.region }}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
# Unlike the pod's IP address, this name survives a restart and is in the certificate.
- { name: FERRITE_CLIENT_ANNOUNCE, value: "$(POD_NAME).{{ $shard }}-nodes.$(POD_NAMESPACE).{{ include "ferrite.serviceDomain" . }}:6379" }
{{- else }}
- { name: FERRITE_CLIENT_ANNOUNCE, value: "$(POD_IP):6379" }
{{- end }}
{{- if (.Values.clusterClients).enabled }}
- { name: FERRITE_CLUSTER_CLIENT_PORT, value: "7379" }
- { name: FERRITE_CLUSTER_CLIENT_TLS_PORT, value: "7380" }
{{- end }}
{{- if (.Values.sentinel).enabled }}
- { name: FERRITE_SENTINEL_PORT, value: "26379" }
- { name: FERRITE_SENTINEL_TLS_PORT, value: "26380" }
- { name: FERRITE_SENTINEL_MASTER_NAME, value: {{ .Values.sentinel.masterName | default "mymaster" | quote }} }
{{- end }}
- { name: FERRITE_TLS_CERT_FILE, value: /etc/ferrite/tls/tls.crt }
- { name: FERRITE_TLS_KEY_FILE, value: /etc/ferrite/tls/tls.key }
- { name: FERRITE_TLS_CA_CERT_FILE, value: /etc/ferrite/tls/ca.crt }
- { name: FERRITE_TLS_AUTH_CLIENTS, value: optional }
- { name: FERRITE_REQUIRE_TLS, value: {{ ternary "yes" "no" .Values.tls.required | quote }} }
- { name: FERRITE_SHUTDOWN_DELAY_MS, value: {{ mul .Values.shutdownDelaySeconds 1000 | quote }} }
- { name: FERRITE_MAXMEMORY, value: {{ include "ferrite.maxmemory" . | trim }} }
{{- if .Values.maxdisk }}
- { name: FERRITE_MAXDISK, value: {{ include "ferrite.maxdisk" . | quote }} }
{{- end }}
{{- if .Values.auth.aclSecret }}
- { name: FERRITE_ACLFILE, value: /etc/ferrite/acl/users.acl }
{{- end }}
{{- if .Values.atRest.existingSecret }}
- { name: FERRITE_AT_REST_ENCRYPTION, value: "yes" }
- { name: FERRITE_AT_REST_KEY_FILE, value: /etc/ferrite/at-rest/kek }
{{- end }}
{{- if include "ferrite.hasAnswers" . }}
- { name: FERRITE_ANSWERS_PORT, value: "3000" }
{{- end }}
{{- if .Values.http.tokensSecret }}
- { name: FERRITE_AUTH_TOKEN_FILE, value: /etc/ferrite/http/tokens }
{{- end }}
{{- end }}

{{- /* Entries in `settings` replace the chart's variables, because the API server rejects duplicates. */ -}}
{{- define "ferrite.environment" -}}
{{- $given := dict }}
{{- range $setting, $value := .Values.settings }}
{{- $_ := set $given (printf "FERRITE_%s" ($setting | upper | replace "-" "_")) (include "ferrite.setting" $value | trim) }}
{{- end }}
{{- range include "ferrite.ownEnvironment" . | fromYamlArray }}
{{- if not (hasKey $given .name) }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- range $variable, $value := $given }}
- { name: {{ $variable }}, value: {{ quote $value }} }
{{- end }}
{{- end }}
