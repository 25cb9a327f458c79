# A group of replicas, its gateways, and a pod for its operator (docs/operate/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: breakwater
# namespace.yaml must stay out of this list, or "kubectl delete -k" would delete the namespace, with all volumes.
resources: [replicas.yaml, gateways.yaml, operator.yaml, network-policy.yaml, made-by-group.yaml]
configurations: [name-references.yaml]
images:
  - {name: breakwater, newName: localhost/breakwater, newTag: latest}
replicas:
  - {name: replica, count: 4}
  - {name: gateway, count: 2}
