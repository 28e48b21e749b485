# The rights of an edge that offers this cluster as a machine (docs/features/container-hosts.md):
#   kubectl apply -f deploy/kubernetes/hosting/rights.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: inxt
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: inxt-hosting, namespace: inxt }
---
# In the whole cluster, the edge may only make namespaces and bind the next two roles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: inxt-hosting
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [create, patch]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [inxt-namespace, inxt-application]
    verbs: [bind]
---
# The edge has this role in the namespaces of its applications.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: inxt-namespace
rules:
  - apiGroups: [""]
    resources: [pods, secrets, services, persistentvolumeclaims, resourcequotas]
    verbs: [list, create, patch, deletecollection]
  - apiGroups: [apps, batch]
    resources: [deployments, jobs]
    verbs: [list, create, patch, delete, deletecollection]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [pods/log, pods/exec]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [inxt-application]
    verbs: [use]
---
# The pods have this role. It means something on OpenShift only (openshift.yaml).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: inxt-application
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [inxt-application]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: inxt-hosting
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: inxt-hosting }
subjects:
  - { kind: ServiceAccount, name: inxt-hosting, namespace: inxt }
---
# Roles cannot name a prefix. Without this policy, the edge could bind its role in any namespace, or admit privileged pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: inxt-hosting
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: ["", rbac.authorization.k8s.io]
        apiVersions: ["*"]
        resources: [namespaces, rolebindings]
        operations: [CREATE, UPDATE, DELETE]
  matchConditions:
    - name: edge
      expression: request.userInfo.username == 'system:serviceaccount:inxt:inxt-hosting'
  variables:
    - name: isNamespace
      expression: request.resource.resource == 'namespaces'
    - name: metadata
      expression: "(request.operation == 'DELETE' ? oldObject : object).metadata"
  validations:
    - expression: "(variables.isNamespace ? variables.metadata.name : request.namespace).startsWith('inxt-app-')"
      message: an edge may only change namespaces whose names begin with inxt-app-
    - expression: >-
        !variables.isNamespace || request.operation == 'DELETE' ||
        variables.metadata.?labels[?'pod-security.kubernetes.io/enforce'].orValue('') == 'baseline'
      message: the namespace of an application must enforce the baseline of the Pod Security Standards
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: inxt-hosting
spec:
  policyName: inxt-hosting
  validationActions: [Deny]
