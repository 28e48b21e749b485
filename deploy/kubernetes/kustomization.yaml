# Edges as a StatefulSet on the nodes that are labelled for them, one a node, with the node's own address and ports:
#   kubectl label node NODE inxt.network/edge=true
#   kubectl apply -k deploy/kubernetes
# The edge runs without root. Set net.ipv4.ip_unprivileged_port_start=53 on these nodes, so that it may use ports 53, 80 and 443.
# Put the settings of your network into edge.json and the wallet into a secret named inxt-wallet
# (docs/open-networks/edges.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inxt
resources:
  - namespace.yaml
  - edge.yaml
configMapGenerator:
  - name: inxt-edge
    files:
      - edge.json
images:
  - name: inxt
    newName: localhost/inxt
    newTag: latest
