# The Service for clients. It contains the ready nodes, each of which accepts reads and writes.
apiVersion: v1
kind: Service
metadata: { name: ferrite }
spec:
  sessionAffinity: None
  selector: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: rediss, port: 6380, targetPort: rediss }
---
# The Service for peer discovery. It contains all nodes, because they must find each other before any is ready.
apiVersion: v1
kind: Service
metadata:
  name: ferrite-nodes
  labels: { app.kubernetes.io/component: nodes }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  ports:
    - { name: peer, port: 16379, targetPort: peer }
    - { name: http, port: 8080, targetPort: http }
