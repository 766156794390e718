# Enables every component except arbitrary-user: copy it and remove what you do not need. Besides ferrite-auth, it needs
# the Secrets and the volume claim that are named in the files of the components.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ferrite
resources: [../../base]
components:
  - ../../components/cert-manager
  - ../../components/monitoring
  - ../../components/answers
  - ../../components/cluster-clients
  - ../../components/sentinel
  - ../../components/at-rest
  - ../../components/http-tokens
  - ../../components/acl-file
  - ../../components/backup
