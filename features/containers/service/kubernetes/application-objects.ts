// The objects that run an application in a cluster. An edge applies them, and `inxt app export` prints them.
//
// Each service has a pod of its own and a headless Service, so that it has its own address and name as in Compose.

import type { V1PodSpec } from '@kubernetes/client-node/dist/gen/models/V1PodSpec.js'
import { volumesOf } from '../application.ts'
import type { FullService } from '../sealed-services.ts'
import { type ClusterPlan, conditionsOn, isJob, namesOf } from './cluster-plan.ts'
import { idOf, isDnsLabel, labelNames } from './object-names.ts'
import { confinedPod, cpuAmount, fileContainer, registrySecret, ServicePod } from './pod-template.ts'

/** API version and plural name of each kind. */
export const kinds = {
  Namespace: ['v1', 'namespaces'],
  RoleBinding: ['rbac.authorization.k8s.io/v1', 'rolebindings'],
  ResourceQuota: ['v1', 'resourcequotas'],
  NetworkPolicy: ['networking.k8s.io/v1', 'networkpolicies'],
  PersistentVolumeClaim: ['v1', 'persistentvolumeclaims'],
  Secret: ['v1', 'secrets'],
  Service: ['v1', 'services'],
  Deployment: ['apps/v1', 'deployments'],
  Job: ['batch/v1', 'jobs'],
  Pod: ['v1', 'pods'],
  Event: ['v1', 'events'],
} as const
export type Kind = keyof typeof kinds

export interface ClusterObject {
  readonly apiVersion: string
  readonly kind: Kind
  readonly metadata: { name: string; namespace?: string; labels: Record<string, string> }
}

export const volumePodName = 'inxt-volume'
export const volumePodFolder = '/volume'
/** The claims of volumes that later versions have dropped count too. */
const claimsMax = 16
const dnsNamespaces = ['kube-system', 'openshift-dns']
/** Pods, Services, nodes and the metadata services of clouds have addresses in these ranges. */
const privateRanges = ['10.0.0.0/8', '100.64.0.0/10', '169.254.0.0/16', '172.16.0.0/12', '192.168.0.0/16']

export class ApplicationObjects {
  readonly namespace: ClusterObject
  /** Objects that restrict the pods, and so must exist before any pod. */
  readonly limits: readonly ClusterObject[]
  /** Holds the claim of each volume. */
  readonly claims: ReadonlyMap<string, ClusterObject>
  /** Secrets and Services. */
  readonly settings: readonly ClusterObject[]
  /** Holds the Deployment or Job of each service. */
  readonly workloads: ReadonlyMap<string, ClusterObject>
  readonly #plan: ClusterPlan
  readonly #labels: Record<string, string>

  constructor(plan: ClusterPlan) {
    const { name, namespace, services } = plan
    this.#plan = plan
    this.#labels = { [labelNames.application]: name }
    const labels = { ...this.#labels, 'pod-security.kubernetes.io/enforce': 'baseline' }
    this.namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } }
    this.limits = [this.#quota(), this.#policy(), this.#ingressPolicy()]
    this.claims = new Map(volumesOf(plan).map(volume => [volume, this.#claim(volume)]))
    const pods = services.map(service => ({ service, pod: new ServicePod(plan, service) }))
    const secrets = pods.flatMap(({ pod }) => [...pod.secrets])
    this.settings = [
      ...this.#registrySecrets(),
      ...secrets.map(([secret, data]) => this.#object('Secret', secret, { data })),
      ...this.#services(),
    ]
    this.workloads = new Map(
      pods.map(({ service, pod }) => [service.name, this.#workload(service, pod.spec)]),
    )
  }

  all(): ClusterObject[] {
    return [
      this.namespace,
      // A cluster refuses claims until it has counted the use of a new quota.
      ...this.claims.values(),
      ...this.limits,
      ...this.settings,
      ...this.workloads.values(),
    ]
  }

  /** Gives a subject the rights of a ClusterRole in the namespace. */
  binding(role: string, subject: object): ClusterObject {
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role }
    return this.#object('RoleBinding', role, { roleRef, subjects: [subject] })
  }

  /** Returns a pod in which commands read and write a volume while the services are stopped. */
  volumePod(volume: string): ClusterObject {
    const { helperImage: image, services } = this.#plan
    const largest = services.toSorted((a, b) => b.memoryBytes - a.memoryBytes)[0]!
    const container = fileContainer(largest, {
      name: volumePodName,
      image,
      command: ['/bin/busybox', 'sleep', '86400'],
      volumeMounts: [{ name: 'volume', mountPath: volumePodFolder }],
    })
    const spec: V1PodSpec = {
      ...confinedPod(this.#plan),
      terminationGracePeriodSeconds: 1,
      containers: [container],
      volumes: [{ name: 'volume', persistentVolumeClaim: { claimName: idOf(volume) } }],
    }
    return this.#object('Pod', volumePodName, { spec })
  }

  #object(kind: Kind, name: string, fields: object): ClusterObject {
    const metadata = { name, namespace: this.#plan.namespace, labels: this.#labels }
    return { apiVersion: kinds[kind][0], kind, metadata, ...fields }
  }

  #replicasOf({ isEntrance }: FullService): number {
    return isEntrance ? this.#plan.replicas : 1
  }

  /** Several pods of a service are updated one at a time, and an old one makes room for each new one. */
  #quota(): ClusterObject {
    const pods = this.#plan.services.flatMap(one => Array<FullService>(this.#replicasOf(one)).fill(one))
    const sum = (amountOf: (pod: FullService) => number) => pods.reduce((all, pod) => all + amountOf(pod), 0)
    const hard = {
      'limits.cpu': `${sum(({ processors }) => Number.parseInt(cpuAmount(processors), 10))}m`,
      'limits.memory': `${sum(({ memoryBytes }) => memoryBytes)}`,
      pods: `${pods.length}`,
      persistentvolumeclaims: `${claimsMax}`,
    }
    return this.#object('ResourceQuota', 'application', { spec: { hard } })
  }

  #policy(): ClusterObject {
    const own = [{ podSelector: {} }]
    const matchExpressions = [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: dnsNamespaces }]
    // The DNS pods of OpenShift listen at 5353.
    const dnsPorts = [53, 5353].flatMap(port => ['UDP', 'TCP'].map(protocol => ({ protocol, port })))
    const egress: object[] = [
      { to: own },
      { to: [{ namespaceSelector: { matchExpressions } }], ports: dnsPorts },
    ]
    const ports = [...this.#plan.publicPorts.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, port, end = port]) => ({
      port: Number(port),
      endPort: Number(end),
    }))
    if (ports.length > 0)
      egress.push({ to: [{ ipBlock: { cidr: '0.0.0.0/0', except: privateRanges } }], ports })
    const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{ from: own }], egress }
    return this.#object('NetworkPolicy', 'application', { spec })
  }

  /** An edge may be outside the cluster, so the rule names no source. Other applications may not connect out. */
  #ingressPolicy(): ClusterObject {
    const podSelector = { matchLabels: { [labelNames.entrance]: 'true' } }
    const ingress = [{ ports: [{ port: this.#plan.entrance.port }] }]
    return this.#object('NetworkPolicy', 'entrance', {
      spec: { podSelector, policyTypes: ['Ingress'], ingress },
    })
  }

  #claim(volume: string): ClusterObject {
    const { volumeBytes, storageClass } = this.#plan
    const spec = {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: `${volumeBytes}` } },
      ...(storageClass !== '' && { storageClassName: storageClass }),
    }
    return this.#object('PersistentVolumeClaim', idOf(volume), { spec })
  }

  #registrySecrets(): ClusterObject[] {
    const { registryAuth } = this.#plan
    if (registryAuth === undefined) return []
    const data = { '.dockerconfigjson': Buffer.from(registryAuth).toString('base64') }
    return [this.#object('Secret', registrySecret, { type: 'kubernetes.io/dockerconfigjson', data })]
  }

  /** The last one, for an Ingress or a Route, has the name of the application unless a service has that name. */
  #services(): ClusterObject[] {
    const { name, services, entrance } = this.#plan
    const named = new Map(
      services.flatMap(one =>
        namesOf(one)
          .filter(isDnsLabel)
          .map(host => [host, one] as const),
      ),
    )
    const headless = [...named].map(([host, service]) => {
      const spec = { clusterIP: 'None', publishNotReadyAddresses: true, selector: this.#selectorOf(service) }
      return this.#object('Service', host, { spec })
    })
    const spec = {
      selector: { [labelNames.entrance]: 'true' },
      ports: [{ port: 80, targetPort: entrance.port }],
    }
    const front = named.has(idOf(name)) ? `${idOf(name)}-entrance` : idOf(name)
    return named.has(front) ? headless : [...headless, this.#object('Service', front, { spec })]
  }

  #selectorOf({ name }: FullService): Record<string, string> {
    return { ...this.#labels, [labelNames.service]: idOf(name) }
  }

  #workload(service: FullService, spec: V1PodSpec): ClusterObject {
    const { services } = this.#plan
    const name = idOf(service.name)
    const labels = this.#selectorOf(service)
    const template = { metadata: { labels }, spec }
    if (service.isEntrance) labels[labelNames.entrance] = 'true'
    const others = volumesOf({ services: services.filter(other => other !== service) })
    // A deleted pod is replaced while it still runs, and ReadWriteOnce does not keep two pods on one node apart.
    if (service.volumes?.length) spec.affinity = { podAntiAffinity: onNodeOf(this.#selectorOf(service)) }
    if (service.volumes?.some(volume => others.includes(volume.name))) {
      labels[labelNames.sharing] = 'true'
      spec.affinity!.podAffinity = onNodeOf({ [labelNames.sharing]: 'true' })
    }
    if (isJob(service, services)) {
      const runsOnce = service.restart === 'no' && conditionsOn(service, services).length > 0
      spec.restartPolicy = runsOnce ? 'Never' : 'OnFailure'
      const backoffLimit = runsOnce ? 0 : 2 ** 31 - 1
      return this.#object('Job', name, { spec: { backoffLimit, podReplacementPolicy: 'Failed', template } })
    }
    const replicas = this.#replicasOf(service)
    // Two pods must not write one volume, and the quota has no room for a further pod.
    const strategy =
      replicas === 1 ? { type: 'Recreate' } : { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
    const selector = { matchLabels: this.#selectorOf(service) }
    return this.#object('Deployment', name, { spec: { replicas, strategy, selector, template } })
  }
}

function onNodeOf(matchLabels: Record<string, string>) {
  const terms = [{ labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' }]
  return { requiredDuringSchedulingIgnoredDuringExecution: terms }
}
