{{- /* A Job cannot be changed, so its name has a hash of this pod. */ -}}
{{- define "ferrite.foundedPod" -}}
{{- $name := include "ferrite.shardName" . -}}
metadata:
  labels: { app.kubernetes.io/name: ferrite-founded, app.kubernetes.io/instance: {{ .Release.Name }} }
spec:
  restartPolicy: OnFailure
  serviceAccountName: {{ $name }}-founded
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext: {{- include "ferrite.podSecurityContext" . | nindent 4 }}
  containers:
    - name: founded
      image: {{ include "ferrite.image" . }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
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
              const { status } = await call("GET", `/apis/apps/v1/namespaces/${POD_NAMESPACE}/statefulsets/{{ $name }}`);
              if (!status.readyReplicas) continue;
              await call("PATCH", `/api/v1/namespaces/${POD_NAMESPACE}/configmaps/{{ $name }}-founded`, { data: { founded: "yes" } });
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
{{- end }}

{{- define "ferrite.foundedLabels" -}}
labels:
    {{- include "ferrite.labels" . | nindent 4 }}
    app.kubernetes.io/component: founded
  {{- include "ferrite.keepShard" . }}
{{- end }}

{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- $name := printf "%s-founded" (include "ferrite.shardName" .) }}
{{- $pod := include "ferrite.foundedPod" . }}
---
# The nodes' `founded-file`. The Job adds it when the first pod is ready. The chart has no data here, so upgrades keep the file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{ include "ferrite.foundedLabels" . }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ sha256sum $pod | trunc 8 }}
  {{ include "ferrite.foundedLabels" . }}
spec:
  template: {{- $pod | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{ include "ferrite.foundedLabels" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  {{ include "ferrite.foundedLabels" . }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ include "ferrite.shardName" . }}], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  {{ include "ferrite.foundedLabels" . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }} }]
{{- end }}
{{- end }}
