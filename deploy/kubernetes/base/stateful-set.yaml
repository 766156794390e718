apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ferrite }
spec:
  serviceName: ferrite-nodes
  replicas: 3
  # Start all pods in parallel, because none is ready until a quorum has formed.
  podManagementPolicy: Parallel
  # Without an explicit partition, a pod that is deleted during a rollout can come back with the old template.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  # Keep the volumes: deleting data is the operator's decision.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
  template:
    metadata:
      labels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
    spec:
      serviceAccountName: ferrite
      automountServiceAccountToken: false
      enableServiceLinks: false
      # After SIGTERM a node keeps serving for shutdown-delay-ms and then exits within 30 s, so no preStop
      # hook is needed.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: &nodes
            matchLabels: { app.kubernetes.io/name: ferrite, app.kubernetes.io/instance: ferrite }
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: *nodes
      # A machine with two of three voters would take the quorum with it.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: *nodes }
      containers:
        - name: ferrite
          image: ferrite
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: FERRITE_NODE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: FERRITE_SEEDS, value: "ferrite-nodes:16379" }
            # The number of founding members. Do not change it when the cluster grows.
            - { name: FERRITE_EXPECTED_MEMBERS, value: "3" }
            # Once the ConfigMap has this key, nodes with empty volumes never form a new cluster.
            - { name: FERRITE_FOUNDED_FILE, value: /etc/ferrite/founded/founded }
            - { name: FERRITE_CLUSTER_TOKEN, value: ferrite }
            # Nodes with this token join without an invitation, so raising replicas grows the cluster.
            - name: FERRITE_JOIN_TOKEN
              valueFrom: { secretKeyRef: { name: ferrite-auth, key: join-token } }
            # The default user's password.
            - name: FERRITE_REQUIREPASS
              valueFrom: { secretKeyRef: { name: ferrite-auth, key: password } }
            # For the CLI in the container: kubectl exec ferrite-0 -- ferrite status
            - name: FERRITE_PASSWORD
              valueFrom: { secretKeyRef: { name: ferrite-auth, key: password } }
            - { name: FERRITE_PEER_BIND, value: $(POD_IP) }
            - { name: FERRITE_CLIENT_ANNOUNCE, value: "$(POD_IP):6379" }
            - { name: FERRITE_TLS_CERT_FILE, value: /etc/ferrite/tls/tls.crt }
            - { name: FERRITE_TLS_KEY_FILE, value: /etc/ferrite/tls/tls.key }
            - { name: FERRITE_TLS_CA_CERT_FILE, value: /etc/ferrite/tls/ca.crt }
            - { name: FERRITE_TLS_AUTH_CLIENTS, value: optional }
            - { name: FERRITE_REQUIRE_TLS, value: "no" }
            - { name: FERRITE_SHUTDOWN_DELAY_MS, value: "5000" }
            # Half of the memory limit.
            - { name: FERRITE_MAXMEMORY, value: 512mb }
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: rediss, containerPort: 6380 }
            - { name: http, containerPort: 8080 }
            - { name: peer, containerPort: 16379 }
            - { name: gossip, containerPort: 7946 }
            - { name: pings, containerPort: 7946, protocol: UDP }
          # Allow up to an hour for loading the snapshot and the log.
          startupProbe:
            httpGet: { path: /startupz, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          # A slow write delays the probes of all pods at once, so both timeouts must outlast it.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 20
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 2
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Mount the directory rather than single files, so that the kubelet updates it when the Secret changes.
            - { name: tls, mountPath: /etc/ferrite/tls, readOnly: true }
            - { name: founded, mountPath: /etc/ferrite/founded, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: ferrite-tls, defaultMode: 0440 }
        - name: founded
          configMap: { name: ferrite-founded, optional: true }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
