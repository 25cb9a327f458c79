# Network policies: who may connect to the replicas and to the gateways.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: breakwater}
spec:  # our pods connect only to the replicas and DNS, and accept only what the next two policies allow
  podSelector:
    matchExpressions: [{key: app, operator: In, values: [replica, gateway, operator]}]
  policyTypes: [Ingress, Egress]
  egress:
    - to: [{podSelector: {matchLabels: {app: replica}}}]
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: replica}
spec:
  podSelector: {matchLabels: {app: replica}}
  ingress:
    - ports: [{port: 7400}]
      from: [{podSelector: {matchLabels: {app: replica}}}]
    - ports: [{port: 7401}]
      from:
        - podSelector:
            matchExpressions: [{key: app, operator: In, values: [replica, gateway, operator]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: gateway}
spec:
  podSelector: {matchLabels: {app: gateway}}
  ingress:
    - ports: [{port: 8080}]
      from:
        - podSelector: {}
        - namespaceSelector: {matchLabels: {breakwater-client: "true"}}
