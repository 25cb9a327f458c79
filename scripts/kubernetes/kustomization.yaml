# A group of replicas, its gateways, and a pod for its operator (docs/containers.md).
#   kubectl apply -k scripts/kubernetes && scripts/kubernetes/group form
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: breakwater
resources: [namespace.yaml, replicas.yaml, gateways.yaml, operator.yaml, network-policy.yaml]
images:
  - {name: breakwater, newName: localhost/breakwater, newTag: latest}
replicas:
  - {name: replica, count: 4}
  - {name: gateway, count: 2}
