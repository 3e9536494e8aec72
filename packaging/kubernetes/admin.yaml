# The administration gateway, with the dashboard. It uses plain HTTP, so it listens only on its pod's loopback address:
#   kubectl port-forward deployment/holdfast-admin 8081
apiVersion: apps/v1
kind: Deployment
metadata:
  name: holdfast-admin
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: admin
  template:
    metadata:
      labels:
        app.kubernetes.io/component: admin
    spec:
      terminationGracePeriodSeconds: 45
      containers:
        - name: holdfast
          image: holdfast
          command: [holdfast-gateway, --config, /etc/holdfast/admin.ini]
          ports:
            - {name: monitoring, containerPort: 8082}
          livenessProbe:
            httpGet: {path: /livez, port: monitoring}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: monitoring}
            periodSeconds: 2
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 128Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/holdfast, readOnly: true}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: holdfast-admin}
              - secret: {name: holdfast-admin}
              - secret: {name: holdfast-api}
