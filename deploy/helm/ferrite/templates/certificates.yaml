{{- if not .Values.tls.existingSecret }}
{{- $name := include "ferrite.name" . }}
{{- $namespace := .Release.Namespace }}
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
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  secretName: {{ include "ferrite.tlsSecret" . }}
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  issuerRef: {{ .Values.tls.issuerRef | default (dict "name" $name "kind" "Issuer") | toJson }}
  dnsNames:
    # The names by which nodes authenticate each other.
    {{- range until (max (int .Values.tls.nodesMax) (int .Values.replicas) | int) }}
    - {{ $name }}-{{ . }}
    {{- end }}
    # The names that clients connect to.
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.svc.cluster.local
    - "*.{{ $name }}-nodes.{{ $namespace }}.svc.cluster.local"
    {{- range $id := untilStep 1 (include "ferrite.shards" . | int) 1 }}
    {{- range until (max (int $.Values.tls.nodesMax) (int $.Values.replicas) | int) }}
    - {{ $name }}-s{{ $id }}-{{ . }}
    {{- end }}
    - "*.{{ $name }}-s{{ $id }}-nodes.{{ $namespace }}.svc.cluster.local"
    {{- end }}
{{- end }}
