{{- if (.Values.backup).enabled }}
{{- $name := include "ferrite.name" . }}
{{- /* The defaults are repeated here, because --reuse-values from an older release does not have them. */}}
{{- $backup := .Values.backup }}
{{- if eq (empty $backup.s3Url) (empty $backup.existingClaim) }}
{{- fail "backup.enabled needs exactly one of backup.s3Url and backup.existingClaim" }}
{{- end }}
{{- if and $backup.user (not $backup.existingSecret) }}
{{- fail "backup.user needs backup.existingSecret with the key FERRITE_PASSWORD" }}
{{- end }}
{{- if and .Values.atRest.existingSecret (not $backup.existingSecret) (not $backup.allowPlaintext) }}
{{- fail "the backups of an encrypted cluster need backup.existingSecret with the key FERRITE_BACKUP_KEY, or backup.allowPlaintext" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{- include "ferrite.labels" . | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | default "0 */6 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A backup that hangs would block all later ones.
      activeDeadlineSeconds: {{ $backup.timeoutSeconds | default 18000 | int }}
      template:
        metadata:
          # These labels must not match the Services or the disruption budget.
          labels: { app.kubernetes.io/name: ferrite-backup, app.kubernetes.io/instance: {{ .Release.Name }} }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          {{- with $backup.serviceAccountName }}
          serviceAccountName: {{ . }}
          {{- end }}
          {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
          {{- if $value }}
          {{ $field }}: {{ toJson $value }}
          {{- end }}
          {{- end }}
          securityContext: {{- include "ferrite.podSecurityContext" . | nindent 12 }}
          containers:
            - name: backup
              image: {{ include "ferrite.image" . }}
              {{- if ne .Values.image.pullPolicy "IfNotPresent" }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              {{- end }}
              args:
                - backup
                - {{ $backup.s3Url | default "/backups" | trimSuffix "/" | printf "%s/" | quote }}
                - --keep={{ $backup.keep | default 28 | int }}
                - --host=rediss://{{ $backup.user | default .Values.auth.user }}@{{ $name }}:6380
                - --cacert=/etc/ferrite/tls/ca.crt
                {{- if $backup.allowPlaintext }}
                - --allow-plaintext
                {{- end }}
              env:
                - { name: TMPDIR, value: /temporary }
                {{- if not $backup.user }}
                - name: FERRITE_PASSWORD
                  valueFrom: { secretKeyRef: { name: {{ include "ferrite.authSecret" . }}, key: password } }
                {{- end }}
              {{- with $backup.existingSecret }}
              envFrom: [{ secretRef: { name: {{ . }} } }]
              {{- end }}
              resources:
                {{- with $backup.resources }}{{ toYaml . | nindent 16 }}{{ else }}
                requests: { cpu: 100m, memory: 256Mi }
                {{- with dig "limits" "memory" "" ($.Values.resources | default dict) }}
                limits: { memory: {{ . }} }
                {{- end }}
                {{- end }}
              # Only the image's own user can enter its default directory.
              workingDir: /
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: ca, mountPath: /etc/ferrite/tls, readOnly: true }
                - { name: temporary, mountPath: /temporary }
                {{- if $backup.existingClaim }}
                - { name: backups, mountPath: /backups }
                {{- end }}
          volumes:
            - name: ca
              secret: { secretName: {{ include "ferrite.tlsSecret" . }}, items: [{ key: ca.crt, path: ca.crt }] }
            - { name: temporary, emptyDir: {} }
            {{- with $backup.existingClaim }}
            - { name: backups, persistentVolumeClaim: { claimName: {{ . }} } }
            {{- end }}
{{- end }}
