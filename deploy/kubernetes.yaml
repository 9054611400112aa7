# Three protected nodes. Build the Dockerfile, push the image, and put its name below. Then:
#   dynakv secret cluster.secret
#   sed "s/PUT-SECRET-HERE/$(cat cluster.secret)/" kubernetes.yaml | kubectl create -f -
#   kubectl exec dynakv-0 -- dynakv status
# Give clients all three names: https://dynakv-0.dynakv-nodes:6660, and the same with 1 and 2.
# A client that takes only one address can use https://dynakv:6660. That Service also leads to pods that
# are full or cut off. So open a new connection after a 503, as our clients do.
apiVersion: v1
kind: Secret
metadata: {name: dynakv}
stringData: {cluster.secret: PUT-SECRET-HERE}
---
# Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata: {name: dynakv-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: dynakv}
  ports: [{name: api, port: 6660}, {name: cluster, port: 16660}]
---
apiVersion: v1
kind: Service
metadata: {name: dynakv}
spec:
  selector: {app: dynakv}
  ports: [{name: api, port: 6660}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: dynakv}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: dynakv}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: dynakv}
spec:
  serviceName: dynakv-nodes
  replicas: 3
  # No node of a new cluster is ready until all of them run.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: dynakv}}
  template:
    metadata: {labels: {app: dynakv}}
    spec:
      # Kubernetes would set variables such as DYNAKV_PORT, which look like options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext: {runAsNonRoot: true, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: dynakv}}
      containers:
        - name: dynakv
          image: registry.example.org/dynakv:0.3.0
          args:
            - 0.0.0.0:6660
            - dynakv-0.dynakv-nodes:6660
            - dynakv-1.dynakv-nodes:6660
            - dynakv-2.dynakv-nodes:6660
            - --allowed-host=dynakv
          readinessProbe: {httpGet: {scheme: HTTPS, port: 6660, path: "/readyz?reads"}, periodSeconds: 2}
          # A pod stops only when every key has all its copies, or after 90 seconds. The Service needs a
          # moment to drop it.
          lifecycle: {preStop: {exec: {command: [sh, -c, "sleep 5; dynakv status --wait 90s"]}}}
          resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/dynakv}
            - {name: secret, mountPath: /run/secrets/dynakv, readOnly: true}
      volumes: [{name: secret, secret: {secretName: dynakv}}]
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
