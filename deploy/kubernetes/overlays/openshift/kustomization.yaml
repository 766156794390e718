# The standard overlay with the user and group that OpenShift assigns.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../standard]
components: [../../components/arbitrary-user]
