// The namespace of one application in a cluster: creates it with its limits, and ends what runs in it.

import type { V1Pod } from '@kubernetes/client-node/dist/gen/models/V1Pod.js'
import { Fault } from '../../../../base/fault.ts'
import { delay } from '../../../../base/io/clock.ts'
import { poll } from '../../../../base/io/poll.ts'
import type { ApplicationObjects, Kind } from '../kubernetes/application-objects.ts'
import { labelNames } from '../kubernetes/object-names.ts'
import { type ClusterApi, ClusterFault, pathOf } from './cluster-api.ts'

/** deploy/kubernetes/hosting/ defines these roles: one for the edge, and one by which OpenShift admits the pods. */
export const roles = { edge: 'inxt-namespace', pods: 'inxt-application' } as const
const workloadKinds: readonly Kind[] = ['Deployment', 'Job', 'Pod']
/** The operator's own objects in a namespace lack this label, and are left alone. */
const own = { labelSelector: labelNames.application }
const pollMs = 500
const bindingTriesMax = 10
const endMs = 60_000

/** An application's Kubernetes namespace. Methods throw Fault app/failed. */
export class ClusterNamespace {
  readonly name: string
  readonly #api: ClusterApi

  constructor(api: ClusterApi, name: string) {
    this.#api = api
    this.name = name
  }

  /** The edge has no rights in a namespace until it has bound its role there. */
  async create(objects: ApplicationObjects, labels: Record<string, string>): Promise<void> {
    const api = this.#api
    const { metadata } = objects.namespace
    const labelled = { name: metadata.name, labels: { ...metadata.labels, ...labels } }
    await api.apply({ ...objects.namespace, metadata: labelled })
    await api.apply(objects.binding(roles.edge, { kind: 'User', name: await api.userName() }))
    await api.apply(
      objects.binding(roles.pods, { kind: 'ServiceAccount', name: 'default', namespace: this.name }),
    )
    // The API server takes a moment to see a new binding.
    for (let tries = 1; tries < bindingTriesMax && (await this.#isForbidden()); tries++) await delay(pollMs)
  }

  pods(): Promise<V1Pod[]> {
    return this.#api.list<V1Pod>('Pod', this.name, own)
  }

  /** Resolves when no pod is left and none can appear, so that another one may write the volumes. */
  async endPods(): Promise<void> {
    const endsAt = performance.now() + endMs
    for (const kind of workloadKinds) {
      await this.#removeAll(kind)
      const haveEnded = async () => (await this.#api.list(kind, this.name, own)).length === 0
      if (!(await poll({ withinMs: endsAt - performance.now(), pauseMs: pollMs }, haveEnded)))
        throw new Fault('app/failed', 'its earlier pods in the cluster have not terminated')
    }
  }

  /** Removes everything but the claims and the limits. */
  async empty(): Promise<void> {
    await this.endPods()
    for (const kind of ['Secret', 'Service'] as const) await this.#removeAll(kind)
  }

  /** The cluster deletes the content later. */
  remove(): Promise<void> {
    return this.#api.remove(pathOf('Namespace', undefined, this.name))
  }

  #removeAll(kind: Kind): Promise<void> {
    return this.#api.remove(`${pathOf(kind, this.name)}?${new URLSearchParams(own)}`)
  }

  #isForbidden(): Promise<boolean> {
    return this.pods().then(
      () => false,
      error => error instanceof ClusterFault && error.status === 403,
    )
  }
}
