# Uses cert-manager to create and renew the Secret ferrite-tls.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [certificates.yaml]
labels:
  - pairs: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
