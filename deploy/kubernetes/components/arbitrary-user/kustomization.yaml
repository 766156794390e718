# Lets the platform assign the user and group, as OpenShift requires. List it after the backup component.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: StatefulSet, name: ferrite }
    patch: |
      - { op: remove, path: /spec/template/spec/securityContext/runAsUser }
      - { op: remove, path: /spec/template/spec/securityContext/runAsGroup }
      - { op: remove, path: /spec/template/spec/securityContext/fsGroup }
  - target: { kind: Pod, name: ferrite-founded }
    patch: |
      - { op: remove, path: /spec/securityContext/runAsUser }
      - { op: remove, path: /spec/securityContext/runAsGroup }
      - { op: remove, path: /spec/securityContext/fsGroup }
  - target: { kind: CronJob, name: ferrite-backup }
    patch: |
      - { op: remove, path: /spec/jobTemplate/spec/template/spec/securityContext/runAsUser }
      - { op: remove, path: /spec/jobTemplate/spec/template/spec/securityContext/runAsGroup }
      - { op: remove, path: /spec/jobTemplate/spec/template/spec/securityContext/fsGroup }
