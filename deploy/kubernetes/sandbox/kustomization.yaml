# Lets edges run functions and the engine of stores in their sandboxes (docs/operating/containers.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: edge, namespace: inxt }
      spec:
        template:
          spec:
            securityContext:
              # seccomp.json, as /var/lib/kubelet/seccomp/inxt.json on each node.
              seccompProfile: { type: Localhost, localhostProfile: inxt.json }
              # Nodes with AppArmor, such as Debian and Ubuntu, also need this line:
              # appArmorProfile: { type: Localhost, localhostProfile: inxt-container }
