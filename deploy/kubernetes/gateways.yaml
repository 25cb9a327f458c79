# The HTTP gateways that a booking site calls: a Deployment and its Service.
apiVersion: v1
kind: Service
metadata: {name: gateway}
spec:
  selector: {app: gateway}
  ports:
    - {name: http, port: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  selector: {matchLabels: {app: gateway}}
  template:
    metadata: {labels: {app: gateway}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: gateway}}}
      containers:
        - name: gateway
          image: breakwater
          imagePullPolicy: IfNotPresent
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          args:
            - gateway
            - --listen=0.0.0.0:8080
            - --name=$(NAME)
            - --as=site
            - --reader=site-reader
            - --cluster-file=/group/cluster.toml
            - --token-file=/token/token
          env:
            - name: NAME  # of this Deployment and of its Service, with any namePrefix
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}
          ports:
            - {name: http, containerPort: 8080}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 3
            failureThreshold: 1200
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
          readinessProbe:  # plain /readyz fails without a quorum, and the Service would then lose all gateways at once
            httpGet: {path: "/readyz?for=reads", port: http}
            timeoutSeconds: 5
          lifecycle:
            preStop: {exec: {command: [sleep, "3"]}}  # until the Service sends no more callers here
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/breakwater}
            - {name: keys, mountPath: /var/lib/breakwater/clients, readOnly: true}
            - {name: token, mountPath: /token, readOnly: true}
            - {name: group, mountPath: /group, readOnly: true}
      volumes:  # the pods wait until "group form" has made the ConfigMap and the Secret
        - name: data
          emptyDir: {}
        - name: group
          configMap: {name: group}
        - name: keys
          secret:
            secretName: gateway
            defaultMode: 0440
            items: [{key: site, path: site/key}, {key: site-reader, path: site-reader/key}]
        - name: token
          secret:
            secretName: gateway
            defaultMode: 0440
            items: [{key: token, path: token}]
