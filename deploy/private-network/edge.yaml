apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: edge
  namespace: inxt
spec:
  template:
    spec:
      containers:
        - name: edge
          command: [sh, -c]
          args:
            - |
              invitation=/run/secrets/inxt/invitation
              options="--foreground --address $NODE_ADDRESS --as $POD_NAME $OPTIONS"
              if [ "$POD_NAME" = edge-0 ] && [ ! -e $invitation ]; then
                exec inxt network create --domain "$DOMAIN" --email "$EMAIL" $options
              fi
              until [ -e $invitation ]; do sleep 5; done
              exec inxt edge join $invitation $options
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          envFrom:
            - configMapRef: { name: inxt-edge }
          # The commands write the settings to the data folder.
          volumeMounts:
            - { mountPath: /etc/inxt, $patch: delete }
      volumes:
        - { name: config, $patch: delete }
        - name: wallet
          secret: { secretName: inxt-invitation, optional: true }
