{{- if not .Values.auth.existingSecret }}
{{- $name := include "ferrite.authSecret" . }}
{{- /* With an API server, `lookup` returns a list object even if the namespace has no Secrets or does not exist. */}}
{{- if not (lookup "v1" "Secret" .Release.Namespace "") }}
{{- fail "set auth.existingSecret to a Secret with the keys password and join-token: without access to Kubernetes, as in `helm template` and Argo CD, every rendering would generate a new password for the cluster" }}
{{- end }}
{{- $known := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
# Generated once. The Secret survives upgrades and uninstalls, as the volumes do.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
data:
  password: {{ index $known "password" | default (randAlphaNum 32 | b64enc) }}
  join-token: {{ index $known "join-token" | default (randAlphaNum 32 | b64enc) }}
{{- end }}
