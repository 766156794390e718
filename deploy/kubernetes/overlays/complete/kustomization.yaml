# All that there is: copy it, and leave out what you do not want. Besides ferrite-auth it wants a Secret for each of the last
# three, which their files name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ferrite
resources: [../../base]
components:
  - ../../components/cert-manager
  - ../../components/monitoring
  - ../../components/answers
  - ../../components/at-rest
  - ../../components/http-tokens
  - ../../components/acl-file
