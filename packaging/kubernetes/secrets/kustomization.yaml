# The Secrets, from files that docs/operations/kubernetes.md generates in this folder. Each pod mounts only those that it needs.
# They are not part of ../kustomization.yaml, so that applying it can never replace a key.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

generatorOptions:
  disableNameSuffixHash: true
  labels:
    app.kubernetes.io/name: holdfast

secretGenerator:
  # Whoever has the root key can create any credential, so the one for holdfastctl gives the nodes no further permission.
  - name: holdfast-node
    files: [root.key, admin.credential]
  - name: holdfast-gateway
    files: [gateway.credential]
  - name: holdfast-admin
    files: [admin-gateway.credential]
  - name: holdfast-backup
    files: [backup.credential]
  - name: holdfast-api
    files: [api-keys, user.secret, payment.secret]
  - name: holdfast-tls
    type: kubernetes.io/tls
    files: [tls.crt, tls.key]
  - name: holdfast-postgres
    files: [password=postgres.password]
