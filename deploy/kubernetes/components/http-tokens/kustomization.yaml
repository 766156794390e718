# Tokens for the HTTP API, from the Secret ferrite-http (tokens): docs/reference/http-api.md.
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
                  - { name: FERRITE_AUTH_TOKEN_FILE, value: /etc/ferrite/http/tokens }
                volumeMounts:
                  - { name: http-tokens, mountPath: /etc/ferrite/http, readOnly: true }
            volumes:
              - name: http-tokens
                secret: { secretName: ferrite-http, defaultMode: 0440 }
