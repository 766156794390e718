# Three nodes with certificates from cert-manager. It needs the Secret ferrite-auth.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ferrite
resources: [../../base]
components: [../../components/cert-manager]
