{{- if not .Values.tls.existingSecret }}
{{- $name := include "ferrite.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $domain := include "ferrite.serviceDomain" . }}
{{- if not .Values.tls.issuerRef }}
# A dedicated CA for the cluster, because any certificate that it signs can identify a node.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-authority
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }}-authority
  secretName: {{ $name }}-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: {{ $name }}-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec: { ca: { secretName: {{ $name }}-authority } }
---
{{- end }}
{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "ferrite.shardName" . }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
spec:
  secretName: {{ include "ferrite.shardTlsSecret" . }}
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  issuerRef: {{ .Values.tls.issuerRef | default (dict "name" $name "kind" "Issuer") | toJson }}
  dnsNames:
    # The names that clients connect to.
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.{{ $domain }}
    {{- /* Pods that chart 0.2.0 created all mount the first shard's certificate, so it names every shard. */}}
    {{- range empty $id | ternary (until (include "ferrite.shards" . | int)) (list $id) }}
    {{- $shard := print $name (include "ferrite.shardSuffix" (dict "Shard" .)) }}
    - "*.{{ $shard }}-nodes.{{ $namespace }}.{{ $domain }}"
    # The names by which nodes authenticate each other.
    {{- range until (max (int $.Values.tls.nodesMax) (int $.Values.replicas) | int) }}
    - {{ $shard }}-{{ . }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
