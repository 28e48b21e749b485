apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: edge
  labels: { app: inxt-edge }
spec:
  serviceName: edge
  replicas: 3
  selector:
    matchLabels: { app: inxt-edge }
  template:
    metadata:
      labels: { app: inxt-edge }
    spec:
      # Clients reach an edge at the address that DNS names, which is the node's.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      nodeSelector: { inxt.network/edge: "true" }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels: { app: inxt-edge }
              topologyKey: kubernetes.io/hostname
      # edge.shutdownDelayMs and http.drainMs, with a margin.
      terminationGracePeriodSeconds: 120
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: edge
          image: inxt
          args:
            - edge
            - --data=/var/lib/inxt
            - --config=/etc/inxt/edge.json
            - --set=edge.address=$(NODE_ADDRESS)
          env:
            - name: NODE_ADDRESS
              valueFrom:
                fieldRef: { fieldPath: status.hostIP }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/inxt }
            - { name: cache, mountPath: /var/cache/inxt }
            - { name: config, mountPath: /etc/inxt }
            - { name: wallet, mountPath: /run/secrets/inxt, readOnly: true }
      volumes:
        - name: cache
          emptyDir: {}
        - name: config
          configMap: { name: inxt-edge }
        - name: wallet
          secret: { secretName: inxt-wallet, defaultMode: 0400, optional: false }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
