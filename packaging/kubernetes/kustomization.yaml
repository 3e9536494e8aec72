# A holdfast cluster of three nodes. Follow docs/operations/kubernetes.md, which also creates settings.env and the Secrets.
# Nothing here creates a cluster, so applying it again is always safe.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

images:
  - name: holdfast
    newName: registry.example/holdfast
    newTag: "1"

labels:
  - pairs:
      app.kubernetes.io/name: holdfast
    includeSelectors: true

resources:
  - node.yaml
  - gateway.yaml
  - admin.yaml
  - relay.yaml
  - backup.yaml

patches:
  - path: restricted.yaml
    target:
      kind: StatefulSet|Deployment

# A changed file gets a new ConfigMap, which restarts the pods that use it.
configMapGenerator:
  - name: holdfast-settings
    envs: [settings.env]
  - name: holdfast-node
    files: [config/node.ini, config/ctl.ini]
  - name: holdfast-gateway
    files: [config/gateway.ini]
  - name: holdfast-admin
    files: [config/admin.ini]
