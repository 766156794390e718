# Encrypts the data on the volumes with the key in the Secret ferrite-at-rest (kek): docs/operating/encryption-at-rest.md.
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
                  - { name: FERRITE_AT_REST_ENCRYPTION, value: "yes" }
                  - { name: FERRITE_AT_REST_KEY_FILE, value: /etc/ferrite/at-rest/kek }
                volumeMounts:
                  - { name: at-rest, mountPath: /etc/ferrite/at-rest, readOnly: true }
            volumes:
              - name: at-rest
                secret: { secretName: ferrite-at-rest, defaultMode: 0440 }
