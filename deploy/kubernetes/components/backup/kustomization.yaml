# Writes a backup every six hours to the PersistentVolumeClaim ferrite-backups. The Secret ferrite-backup supplies
# environment variables, such as FERRITE_BACKUP_KEY, without which the job refuses to back up an encrypted cluster.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [cron-job.yaml]
# `labels` would also relabel the pod ferrite-founded.
patches:
  - target: { kind: CronJob, name: ferrite-backup }
    patch: |
      - { op: add, path: /metadata/labels, value: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite } }
# The base sets its image before this component is added.
replacements:
  - source: { kind: StatefulSet, name: ferrite, fieldPath: "spec.template.spec.containers.[name=ferrite].image" }
    targets:
      - select: { kind: CronJob, name: ferrite-backup }
        fieldPaths: [spec.jobTemplate.spec.template.spec.containers.0.image]
