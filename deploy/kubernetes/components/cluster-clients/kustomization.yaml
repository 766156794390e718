# Serves Redis Cluster clients on ports 7379 and 7380 (TLS): docs/using/clients.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: ferrite }
      spec:
        template:
          spec:
            containers:
              - name: ferrite
                env:
                  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
                  - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
                  # Unlike the pod's IP address, this name survives a restart and is in the certificate.
                  - { name: FERRITE_CLIENT_ANNOUNCE, value: "$(POD_NAME).ferrite-nodes.$(POD_NAMESPACE).svc.cluster.local:6379" }
                  - { name: FERRITE_CLUSTER_CLIENT_PORT, value: "7379" }
                  - { name: FERRITE_CLUSTER_CLIENT_TLS_PORT, value: "7380" }
  - target: { kind: StatefulSet, name: ferrite }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: cluster, containerPort: 7379 } }
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: cluster-tls, containerPort: 7380 } }
  - target: { kind: Service, name: ferrite }
    patch: |
      - { op: add, path: /spec/ports/-, value: { name: cluster, port: 7379, targetPort: cluster } }
      - { op: add, path: /spec/ports/-, value: { name: cluster-tls, port: 7380, targetPort: cluster-tls } }
  - target: { kind: NetworkPolicy, name: ferrite-clients }
    patch: |
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: cluster } }
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: cluster-tls } }
