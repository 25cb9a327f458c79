# The script "group" makes this ConfigMap and this Secret, so Kustomize neither applies nor deletes them. They are
# listed here so that a namePrefix also reaches the volumes that name them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: group
  annotations: {config.kubernetes.io/local-config: "true"}
---
apiVersion: v1
kind: Secret
metadata:
  name: gateway
  annotations: {config.kubernetes.io/local-config: "true"}
