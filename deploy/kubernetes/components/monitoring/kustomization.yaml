# The scrape configuration and the alerts from deploy/prometheus, for the Prometheus operator.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [service-monitor.yaml, prometheus-rule.yaml]
# `labels` would also relabel the pod ferrite-founded.
patches:
  - target: { group: monitoring.coreos.com }
    patch: |
      - { op: add, path: /metadata/labels, value: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite } }
