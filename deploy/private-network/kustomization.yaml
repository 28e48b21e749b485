# A private network (docs/operating/private-network.md) on the labelled nodes of ../kubernetes, whose notes apply here too.
# Enter your domain and address below. The first pod founds the network, and the others wait for an invitation:
#   kubectl apply -k deploy/private-network
#   kubectl -n inxt exec edge-0 -- inxt network invite edge --data /var/lib/inxt > invitation
#   kubectl -n inxt create secret generic inxt-invitation --from-file invitation
#   kubectl -n inxt exec edge-0 -- inxt network delegation --data /var/lib/inxt
#   kubectl -n inxt exec edge-0 -- inxt network invite administrator --data /var/lib/inxt   # for your laptop
# Keep the secret after it has expired: without it, a first pod that has lost its volume would found another network.
# Pods that you add later need a new invitation in it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inxt
resources:
  - ../kubernetes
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
