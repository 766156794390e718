apiVersion: batch/v1
kind: CronJob
metadata: { name: ferrite-backup }
spec:
  schedule: "0 */6 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A backup that hangs would block all later ones.
      activeDeadlineSeconds: 18000
      template:
        metadata:
          # These labels must not match the Services or the disruption budget.
          labels: { app.kubernetes.io/name: ferrite-backup, app.kubernetes.io/instance: ferrite }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: ferrite
              args:
                - backup
                - /backups/
                - --keep=28
                - --host=rediss://default@ferrite:6380
                - --cacert=/etc/ferrite/tls/ca.crt
              env:
                - { name: TMPDIR, value: /temporary }
                - name: FERRITE_PASSWORD
                  valueFrom: { secretKeyRef: { name: ferrite-auth, key: password } }
              envFrom: [{ secretRef: { name: ferrite-backup } }]
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 1Gi }
              # Only the image's own user can enter its default directory.
              workingDir: /
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: ca, mountPath: /etc/ferrite/tls, readOnly: true }
                - { name: temporary, mountPath: /temporary }
                - { name: backups, mountPath: /backups }
          volumes:
            - name: ca
              secret: { secretName: ferrite-tls, items: [{ key: ca.crt, path: ca.crt }] }
            - { name: temporary, emptyDir: {} }
            - { name: backups, persistentVolumeClaim: { claimName: ferrite-backups } }
