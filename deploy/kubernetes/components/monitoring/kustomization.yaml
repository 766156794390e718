# The scrape configuration and the alerts from deploy/prometheus, for the Prometheus operator.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [service-monitor.yaml, prometheus-rule.yaml]
labels:
  - pairs: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
