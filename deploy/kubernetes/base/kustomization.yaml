# A three-node cluster: docs/operating/kubernetes.md. It needs two Secrets: ferrite-auth (password, join-token) and
# ferrite-tls (tls.crt, tls.key, ca.crt). The cert-manager component creates the second.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ferrite
images:
  - { name: ferrite, newName: ferrite, newTag: 0.5.0 }
labels:
  - pairs: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
    includeTemplates: true
resources:
  - service-account.yaml
  - services.yaml
  - stateful-set.yaml
  - disruption-budget.yaml
  - network-policies.yaml
  - founded-marker.yaml
  # It needs Kubernetes 1.30 and permission to create admission policies.
  - rollout-guard.yaml
# The labels of this pod must not match the Services or the disruption budget.
replacements:
  - source: { kind: Pod, name: ferrite-founded, fieldPath: metadata.name }
    targets:
      - select: { kind: Pod, name: ferrite-founded }
        fieldPaths: ["metadata.labels.[app.kubernetes.io/name]"]
