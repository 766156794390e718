# With parallel pod management, the StatefulSet controller replaces a pod even while another is down, and it ignores the
# disruption budget. This policy refuses that deletion; the controller retries when the other pod is ready.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: ferrite-rollout.ferrite }
spec:
  # An error in this policy must not block the deletion of pods.
  failurePolicy: Ignore
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE] }
    objectSelector:
      matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
  variables:
    - name: isReady
      expression: oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    # False during a scale-down or an uninstall.
    - name: isWanted
      expression: >-
        !has(params.metadata.deletionTimestamp) &&
        oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid) &&
        int(oldObject.metadata.name.substring(size(params.metadata.name) + 1)) < params.spec.replicas
  validations:
    - expression: >-
        !variables.isReady || !variables.isWanted || params.status.?readyReplicas.orValue(0) >= params.spec.replicas
      message: The rollout waits until all pods are ready, to keep the quorum. To update a pod that is not ready, delete it.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: ferrite-rollout.ferrite }
spec:
  policyName: ferrite-rollout.ferrite
  validationActions: [Deny]
  # The StatefulSet in the pod's namespace.
  paramRef: { name: ferrite, parameterNotFoundAction: Allow }
---
# The StatefulSet counts a terminating pod as ready until its probe fails, so a second policy checks the pods themselves.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: ferrite-eviction.ferrite }
spec:
  # An error in this policy must not block the deletion of pods.
  failurePolicy: Ignore
  paramKind: { apiVersion: v1, kind: Pod }
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE] }
    objectSelector:
      matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
  variables:
    - name: isReady
      expression: oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    # A rollout begins at the highest number. So does a scale-down, which therefore need not wait for its own deletions.
    - name: isLower
      expression: >-
        int(params.metadata.name.substring(size(params.metadata.generateName))) <
        int(oldObject.metadata.name.substring(size(oldObject.metadata.generateName)))
  validations:
    - expression: "!variables.isReady || !variables.isLower || !has(params.metadata.deletionTimestamp)"
      message: The rollout waits until a pod that is being evicted or deleted has come back, to keep the quorum.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: ferrite-eviction.ferrite }
spec:
  policyName: ferrite-eviction.ferrite
  validationActions: [Deny]
  # The policy is evaluated with each pod of the StatefulSet.
  paramRef:
    selector:
      matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
    parameterNotFoundAction: Allow
