{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- $name := include "ferrite.shardName" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $before := dig "spec" "replicas" 0 ($running | default dict) | int }}
{{- $now := .Values.replicas | int }}
{{- if and (gt $before $now) (gt $now 0) }}
{{- if $id }}
---
{{- end }}
# Removes members before their pods are deleted, because a stopped node still counts as a voter.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels: { app.kubernetes.io/name: ferrite-shrink, app.kubernetes.io/instance: {{ .Release.Name }} }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "ferrite.podSecurityContext" . | nindent 8 }}
      containers:
        - name: shrink
          # Use the running image, because the new one may not be available yet.
          image: {{ (first $running.spec.template.spec.containers).image }}
          # Only the image's own user can enter its default directory.
          workingDir: /
          # Pods are reached by IP address, which their certificates do not cover.
          args:
            - member
            - shrink
            - "{{ $now }}"
            - --host=rediss://{{ .Values.auth.user }}@{{ $name }}:6380
            - --cacert=/etc/ferrite/tls/ca.crt
            - --sni={{ include "ferrite.name" . }}
          env:
            - name: FERRITE_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ include "ferrite.authSecret" . }}, key: password } }
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tls, mountPath: /etc/ferrite/tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: {{ include "ferrite.tlsSecret" . }}, defaultMode: 0440 }
{{- end }}
{{- end }}
{{- end }}
