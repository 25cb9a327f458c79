# The replicas: a StatefulSet with a volume for each, its Service, and a disruption budget.
apiVersion: v1
kind: Service
metadata: {name: replica}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # a replica must reach its peers before it is ready
  selector: {app: replica}
  ports:
    - {name: replicas, port: 7400}
    - {name: clients, port: 7401}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: replica}
spec:
  minAvailable: 67%  # Kubernetes rounds up, so f replicas may be away: one of four, two of seven
  selector: {matchLabels: {app: replica}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: replica}
spec:
  serviceName: replica
  podManagementPolicy: Parallel  # no replica is ready before all have made their requests
  selector: {matchLabels: {app: replica}}
  template:
    metadata: {labels: {app: replica}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: replica}}}
            - weight: 50
              podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: replica}}}
      containers:
        - name: replica
          image: breakwater
          imagePullPolicy: IfNotPresent
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          args:
            - replica
            - --first-start
            - --id=$(ID)
            - --host=$(NAME)-$(ID).$(NAME).$(NAMESPACE).svc:7400
            - --cluster-file=/group/cluster.toml
          env:
            - name: ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: NAME  # of this StatefulSet and of its Service, with any namePrefix
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: replicas, containerPort: 7400}
            - {name: clients, containerPort: 7401}
          startupProbe:  # a replica first checks its whole store; this allows an hour
            exec: {command: [sh, -c, exec breakwater health --id $ID --probe live]}
            timeoutSeconds: 5
            periodSeconds: 3
            failureThreshold: 1200
          livenessProbe:
            exec: {command: [sh, -c, exec breakwater health --id $ID --probe live]}
            timeoutSeconds: 5
            periodSeconds: 20
            failureThreshold: 6  # a restart does not help on a node that is only busy
          readinessProbe:
            exec: {command: [sh, -c, exec breakwater health --id $ID --probe ready --needs-peer]}
            timeoutSeconds: 5
            periodSeconds: 5
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/breakwater}
            - {name: group, mountPath: /group, readOnly: true}
      volumes:
        - name: group
          configMap: {name: group, optional: true}  # "group form" makes it
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}  # only enough for a trial
