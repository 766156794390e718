# Serves the Sentinel protocol on ports 26379 and 26380 (TLS): docs/using/sentinel.md.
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
                  - { name: FERRITE_SENTINEL_PORT, value: "26379" }
                  - { name: FERRITE_SENTINEL_TLS_PORT, value: "26380" }
                  - { name: FERRITE_SENTINEL_MASTER_NAME, value: mymaster }
  - target: { kind: StatefulSet, name: ferrite }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: sentinel, containerPort: 26379 } }
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: sentinel-tls, containerPort: 26380 } }
  - target: { kind: Service, name: ferrite }
    patch: |
      - { op: add, path: /spec/ports/-, value: { name: sentinel, port: 26379, targetPort: sentinel } }
      - { op: add, path: /spec/ports/-, value: { name: sentinel-tls, port: 26380, targetPort: sentinel-tls } }
  - target: { kind: NetworkPolicy, name: ferrite-clients }
    patch: |
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: sentinel } }
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: sentinel-tls } }
