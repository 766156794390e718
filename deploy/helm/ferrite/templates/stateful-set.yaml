{{- include "ferrite.checkShards" . }}
{{- include "ferrite.checkRegions" . }}
{{- range $id := until (include "ferrite.shards" . | int) }}
{{- with dict "Values" $.Values "Release" $.Release "Chart" $.Chart "Shard" $id }}
{{- if $id }}
---
{{- end }}
{{- $shard := . }}
{{- $name := include "ferrite.shardName" . }}
{{- $scheme := empty (include "ferrite.hasHttpTls" .) | ternary "" ", scheme: HTTPS" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "ferrite.labels" . | nindent 4 }}
  {{- include "ferrite.keepShard" . }}
  {{- if and (or (include "ferrite.isSharded" .) .Values.join) (not $id) }}
  annotations:
    ferrite/shards: {{ include "ferrite.shards" . | quote }}
    {{- with .Values.join }}
    ferrite/join: {{ quote . }}
    {{- end }}
  {{- end }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # Start all pods in parallel, because none is ready until a quorum has formed.
  podManagementPolicy: Parallel
  {{- if eq (.Values.updateStrategy | default "") "OnDelete" }}
  updateStrategy: { type: OnDelete }
  {{- else }}
  {{- include "ferrite.checkRollout" . }}
  # Without an explicit partition, a pod that is deleted during a rollout can come back with the old template.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  {{- end }}
  # Keep the volumes: deleting data is the operator's decision.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: {{- include "ferrite.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ferrite.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "ferrite.name" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      # After SIGTERM a node keeps serving for shutdown-delay-ms and then exits within 30 s, so no preStop
      # hook is needed.
      terminationGracePeriodSeconds: {{ add .Values.shutdownDelaySeconds 35 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity: {{- include "ferrite.affinity" . | nindent 8 }}
      securityContext: {{- include "ferrite.podSecurityContext" . | nindent 8 }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "ferrite.selector" $shard | nindent 14 }}
        {{- end }}
      containers:
        - name: ferrite
          image: {{ include "ferrite.image" . }}
          {{- if ne .Values.image.pullPolicy "IfNotPresent" }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- end }}
          env: {{- include "ferrite.environment" . | trim | nindent 12 }}
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: rediss, containerPort: 6380 }
            {{- if (.Values.clusterClients).enabled }}
            - { name: cluster, containerPort: 7379 }
            - { name: cluster-tls, containerPort: 7380 }
            {{- end }}
            {{- if (.Values.sentinel).enabled }}
            - { name: sentinel, containerPort: 26379 }
            - { name: sentinel-tls, containerPort: 26380 }
            {{- end }}
            - { name: http, containerPort: 8080 }
            {{- if include "ferrite.hasAnswers" . }}
            - { name: answers, containerPort: 3000 }
            {{- end }}
            - { name: peer, containerPort: 16379 }
            - { name: gossip, containerPort: 7946 }
            - { name: pings, containerPort: 7946, protocol: UDP }
          startupProbe:
            httpGet: { path: /startupz, port: http{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          # A slow write delays the probes of all pods at once, so both timeouts must outlast it.
          livenessProbe:
            httpGet: { path: /livez, port: http{{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 20
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: http{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Mount directories rather than single files, so that the kubelet updates them when a Secret changes.
            - { name: tls, mountPath: /etc/ferrite/tls, readOnly: true }
            - { name: founded, mountPath: /etc/ferrite/founded, readOnly: true }
            {{- if .Values.auth.aclSecret }}
            - { name: acl, mountPath: /etc/ferrite/acl, readOnly: true }
            {{- end }}
            {{- if .Values.atRest.existingSecret }}
            - { name: at-rest, mountPath: /etc/ferrite/at-rest, readOnly: true }
            {{- end }}
            {{- if .Values.http.tokensSecret }}
            - { name: http-tokens, mountPath: /etc/ferrite/http, readOnly: true }
            {{- end }}
      volumes:
        - name: tls
          secret: { secretName: {{ include "ferrite.shardTlsSecret" . }}, defaultMode: 0440 }
        - name: founded
          configMap: { name: {{ $name }}-founded, optional: true }
        {{- with .Values.auth.aclSecret }}
        - name: acl
          secret: { secretName: {{ . }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.atRest.existingSecret }}
        - name: at-rest
          secret: { secretName: {{ . }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.http.tokensSecret }}
        - name: http-tokens
          secret: { secretName: {{ . }}, defaultMode: 0440 }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{- include "ferrite.selector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
{{- end }}
{{- end }}
