# Pauses a rollout while a pod is down, in whichever namespace these manifests are installed. It needs Kubernetes 1.30
# and permission to create admission policies.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [policy.yaml]
labels:
  - pairs: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
