# A pod's label "app" is the name of its StatefulSet or Deployment. This tells Kustomize where those labels are, so that a
# namePrefix changes them too. Otherwise, two groups in one namespace would select each other's pods.
nameReference:
  - kind: StatefulSet
    fieldSpecs: &labels
      - path: spec/template/metadata/labels/app
      - path: spec/selector/app
      - path: spec/selector/matchLabels/app
      - path: spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/podAffinityTerm/labelSelector/matchLabels/app
      - path: spec/podSelector/matchLabels/app
      - path: spec/podSelector/matchExpressions/values
      - path: spec/egress/to/podSelector/matchLabels/app
      - path: spec/ingress/from/podSelector/matchLabels/app
      - path: spec/ingress/from/podSelector/matchExpressions/values
  - kind: Deployment
    fieldSpecs: *labels
