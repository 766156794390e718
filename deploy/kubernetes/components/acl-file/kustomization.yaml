# The users of the cluster, from the Secret ferrite-acl (users.acl): docs/operating/users.md. They replace the password.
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
                  - { name: FERRITE_ACLFILE, value: /etc/ferrite/acl/users.acl }
                volumeMounts:
                  - { name: acl, mountPath: /etc/ferrite/acl, readOnly: true }
            volumes:
              - name: acl
                secret: { secretName: ferrite-acl, defaultMode: 0440 }
