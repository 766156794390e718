# The nodes' `founded-file`. The pod below adds it when the first node is ready. There is no data here, so `kubectl apply` keeps the file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ferrite-founded
  labels: { app.kubernetes.io/component: founded }
---
# This is not a Job, because `kubectl apply` cannot change a Job's image.
apiVersion: v1
kind: Pod
metadata: { name: ferrite-founded }
spec:
  restartPolicy: OnFailure
  serviceAccountName: ferrite-founded
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: founded
      image: ferrite
      imagePullPolicy: IfNotPresent
      workingDir: /
      command: [/usr/local/bin/node, --input-type=module, --eval]
      args:
        - |
          import { readFileSync } from "node:fs";
          import { setTimeout as sleep } from "node:timers/promises";
          const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, POD_NAMESPACE, TOKEN_FILE } = process.env;
          async function call(method, path, body) {
            const headers = { authorization: `Bearer ${readFileSync(TOKEN_FILE)}`, "content-type": "application/merge-patch+json" };
            const response = await fetch(`https://${host}:${port}${path}`, { method, headers, body: JSON.stringify(body) });
            if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
            return response.json();
          }
          for (;; await sleep(2000)) {
            try {
              const { status } = await call("GET", `/apis/apps/v1/namespaces/${POD_NAMESPACE}/statefulsets/ferrite`);
              if (!status.readyReplicas) continue;
              await call("PATCH", `/api/v1/namespaces/${POD_NAMESPACE}/configmaps/ferrite-founded`, { data: { founded: "yes" } });
              break;
            } catch (error) {
              console.error("cannot record that the cluster exists; trying again", error);
            }
          }
      env:
        - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
        - { name: TOKEN_FILE, value: /var/run/secrets/kubernetes.io/serviceaccount/token }
        - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
      resources:
        requests: { cpu: 10m, memory: 64Mi }
        limits: { memory: 128Mi }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ferrite-founded
  labels: { app.kubernetes.io/component: founded }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ferrite-founded
  labels: { app.kubernetes.io/component: founded }
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [ferrite], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [ferrite-founded], verbs: [patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ferrite-founded
  labels: { app.kubernetes.io/component: founded }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ferrite-founded }
subjects: [{ kind: ServiceAccount, name: ferrite-founded }]
