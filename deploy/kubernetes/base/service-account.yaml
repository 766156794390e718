# Nodes do not use the Kubernetes API, so no token is mounted.
apiVersion: v1
kind: ServiceAccount
metadata: { name: ferrite }
automountServiceAccountToken: false
