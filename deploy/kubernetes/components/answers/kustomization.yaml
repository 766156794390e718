# Exposes the semantic cache on port 3000 of the Service: docs/using/semantic-cache.md. It needs the http-tokens component.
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
                  - { name: FERRITE_ANSWERS_PORT, value: "3000" }
  - target: { kind: StatefulSet, name: ferrite }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: answers, containerPort: 3000 } }
  - target: { kind: Service, name: ferrite }
    patch: |
      - { op: add, path: /spec/ports/-, value: { name: answers, port: 3000, targetPort: answers } }
  - target: { kind: NetworkPolicy, name: ferrite-clients }
    patch: |
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: answers } }
