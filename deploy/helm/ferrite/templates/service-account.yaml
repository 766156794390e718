# Nodes do not use the Kubernetes API, so no token is mounted.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "ferrite.name" . }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
automountServiceAccountToken: false
