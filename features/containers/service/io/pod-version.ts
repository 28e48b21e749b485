// A version of an application as a pod runs it, and the definitions of its containers.
//
// The runtime keeps the version as the note of the pod, so the next process of the edge needs nothing else to go on.
// A container is replaced only if the hash of its definition changes.

import { createHash } from 'node:crypto'
import { limitsOf } from '../application.ts'
import type { Deployment } from '../deployment.ts'
import { type Container, type ContainerDefinition, waitMsMax } from '../privileged/container-operations.ts'
import type { FullService } from '../sealed-services.ts'

export interface PodService extends FullService {
  readonly imageId: string
  /** Decides the address of the service. */
  readonly slot: number
}

export interface PodVersion {
  readonly deployment: Deployment
  readonly services: readonly PodService[]
  /** Holds the ID of each copy, by its entry in the archive. */
  readonly copyIds: Readonly<Record<number, string>>
}

/** Versions that release 0.2.0 published are hashed. They have no sealed part, and expect services at `localhost`. */
export function sharesLoopback({ application }: Deployment): boolean {
  return application.serviceKeys === undefined
}

/** Services keep their slots. A new one takes none that a service of `before` had. */
export function withSlots<Service extends { readonly name: string }>(
  services: readonly Service[],
  before: readonly Pick<PodService, 'name' | 'slot'>[],
): (Service & { slot: number })[] {
  let next = 0
  const freeSlot = (): number => {
    while (before.some(({ slot }) => slot === next)) next++
    return next++
  }
  return services.map(one => ({
    ...one,
    slot: before.find(({ name }) => name === one.name)?.slot ?? freeSlot(),
  }))
}

/** Returns the containers by the names of their services. `variables` are those that the machine adds. */
export function containersOf(
  { deployment, services, copyIds }: PodVersion,
  variables: Readonly<Record<string, string>>,
): Map<string, Container> {
  const seeds = services.flatMap(({ seeds = [] }) =>
    seeds.map(({ volume, entry }) => ({ volume, id: copyIds[entry]! })),
  )
  // This list names all services, so it would replace every container when one is added.
  const hashed = Object.entries(variables).filter(([key]) => key.toUpperCase() !== 'NO_PROXY')
  const containerOf = (service: PodService): Container => ({
    hash: hashOf([service.slot, definitionOf(service, copyIds, Object.fromEntries(hashed))]),
    slot: service.slot,
    tenure: deployment.tenure,
    definition: definitionOf(service, copyIds, variables),
    seeds,
  })
  return new Map(services.map(service => [service.name, containerOf(service)]))
}

export function formatNote({ deployment, services, copyIds }: PodVersion): string {
  const { name, tenure, root, application } = deployment
  return JSON.stringify({
    version: 2,
    deployment: { name, tenure, root, application },
    services,
    copyIds,
  })
}

/** Returns undefined if the pod has no note, or one of another format. */
export function parseNote(note: string): PodVersion | undefined {
  const { version, ...rest } = JSON.parse(note || '{}')
  return version === 2 ? rest : undefined
}

/** Must stay stable across releases, or an upgrade of the edge restarts the service. Omit new fields if unset. */
function definitionOf(
  service: PodService,
  copyIds: PodVersion['copyIds'],
  variables: Readonly<Record<string, string>>,
): ContainerDefinition {
  const { volumes = [], copies } = service
  return {
    imageId: service.imageId,
    hostName: service.hostName,
    entrypoint: service.entrypoint,
    command: service.command,
    environment: Object.entries({ ...variables, ...service.environment }).sort(([a], [b]) =>
      a < b ? -1 : 1,
    ),
    user: service.user,
    workingFolder: service.workingFolder,
    capabilities: service.capabilities,
    switches: service.switches,
    ...limitsOf(service),
    sharedMemoryBytes: service.sharedMemoryBytes,
    stopSignal: service.stopSignal,
    stopMs: Math.min(waitMsMax, service.stopMs),
    temporary: service.temporary,
    ...(service.tmpfsOptions && { tmpfsOptions: service.tmpfsOptions }),
    volumes: volumes.map(({ name, path, isReadOnly = false }) => ({ name, path, isReadOnly })),
    copies: copies.map(({ entry, path, isReadOnly }) => ({ id: copyIds[entry]!, path, isReadOnly })),
  }
}

export function hashOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex')
}
