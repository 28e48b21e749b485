# A private network on the labelled nodes of ../kubernetes (docs/operating/containers.md). Enter your domain and e-mail
# address below. The first pod creates the network, and the others wait for the secret inxt-invitation.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inxt
resources:
  - ../kubernetes
# Functions need this, and a file on each node:
# components: [../kubernetes/sandbox]
patchesStrategicMerge:
  - edge.yaml
configMapGenerator:
  - name: inxt-edge
    behavior: replace
    literals:
      - DOMAIN=cdn.example.org
      - EMAIL=ops@example.org
      # Further options of both commands, such as --set edge.country=DE
      - OPTIONS=
