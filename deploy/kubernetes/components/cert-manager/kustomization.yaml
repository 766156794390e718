# Uses cert-manager to create and renew the Secret ferrite-tls.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [certificates.yaml]
# `labels` would also relabel the pod ferrite-founded.
patches:
  - target: { group: cert-manager.io }
    patch: |
      - { op: add, path: /metadata/labels, value: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite } }
