apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: ferrite }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: ferrite
      app.kubernetes.io/instance: ferrite
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      relabelings:
        # The alerts treat each job as one cluster.
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_service_name]
          separator: /
          targetLabel: job
