# The nodes. The pod holdfast-N is node N+1, with the address holdfast-N.holdfast.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
spec:
  clusterIP: None
  # A node is ready only when there is a leader, and the nodes need each other's addresses to elect one.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: node
  ports:
    - {name: raft, port: 7001}
    - {name: node, port: 7101}
    - {name: monitoring, port: 7201}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
spec:
  serviceName: holdfast
  # Scaling does not change the members: see docs/operations/cluster.md.
  replicas: 3
  # No node becomes ready alone. rollout-policy.yaml keeps a rollout from stopping a second node.
  podManagementPolicy: Parallel
  # Time for a restarted node to catch up before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/component: node
    spec:
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: node
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: node
      containers:
        - name: holdfast
          image: holdfast
          command: [holdfastd, --config, /etc/holdfast/node.ini]
          env:
            - name: HOLDFAST_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: HOLDFAST_CLUSTER_ID
              valueFrom:
                configMapKeyRef: {name: holdfast-settings, key: CLUSTER_ID}
            - name: HOLDFAST_POSTGRES_URL
              valueFrom:
                configMapKeyRef: {name: holdfast-settings, key: POSTGRES_URL}
            # libpq ignores a password file that its group can read, which every file of a Secret is.
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: holdfast-postgres, key: password}
          ports:
            - {name: raft, containerPort: 7001}
            - {name: node, containerPort: 7101}
            - {name: monitoring, containerPort: 7201}
          startupProbe:
            httpGet: {path: /livez, port: monitoring}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: monitoring}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: monitoring}
            periodSeconds: 2
          # The memory and the volume hold the limits of config/node.ini. A CPU limit would stall the leader in a rush.
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: config, mountPath: /etc/holdfast, readOnly: true}
            - {name: data, mountPath: /var/lib/holdfast}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: holdfast-node}
              - secret: {name: holdfast-node}
              - configMap: {name: holdfast-postgres-ca, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: node
