apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: edge
  labels: { app: inxt-edge }
spec:
  serviceName: edge
  replicas: 3
  # The other edges list a restarted one in DNS again before the next one leaves.
  minReadySeconds: 15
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
      # A minute to hand data over, edge.shutdownDelayMs, http.drainMs and 30 s for functions, with a margin.
      terminationGracePeriodSeconds: 240
      # The first process of the pod then reaps those of stopped sandboxes.
      shareProcessNamespace: true
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each start would visit every stored file, and open the keys to the group.
        fsGroupChangePolicy: OnRootMismatch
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
            - { name: HOME, value: /var/cache/inxt }
            - { name: TMPDIR, value: /tmp }
          # Unlike httpGet, this follows admin.address and admin.port.
          readinessProbe:
            exec:
              command:
                - bash
                - -ec
                - |
                  read -r admin < /var/lib/inxt/admin-address || admin=127.0.0.1:9480
                  exec 3<>"/dev/tcp/${admin/://}"
                  printf 'GET /readyz?visitors HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
                  tail -n 1 <&3 | tee /dev/stderr | grep -qx serving
            timeoutSeconds: 10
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
            - { name: temporary, mountPath: /tmp }
            - { name: config, mountPath: /etc/inxt }
            - { name: wallet, mountPath: /run/secrets/inxt, readOnly: true }
      volumes:
        - name: cache
          emptyDir: {}
        - name: temporary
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
