# The operator's machine: its volume has the operator's key. The pod only waits for the commands of the script "group".
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: operator}
spec:
  serviceName: operator
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      terminationGracePeriodSeconds: 1  # as process 1, sleep ignores SIGTERM
      containers:
        - name: operator
          image: breakwater
          imagePullPolicy: IfNotPresent
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          command: [sleep, infinity]
          resources: {requests: {cpu: 250m, memory: 64Mi}}  # with less, an audit crawls on a busy node
          volumeMounts:
            - {name: data, mountPath: /var/lib/breakwater}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: scratch
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
