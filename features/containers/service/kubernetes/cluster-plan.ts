// What a cluster is to run, and what it cannot run as Compose does.

import { Fault } from '../../../../base/fault.ts'
import type { Application } from '../application.ts'
import type { FullService } from '../sealed-services.ts'
import { isDnsLabel } from './object-names.ts'

export interface CopiedFile {
  /** Path relative to the copied folder; empty for a single file. */
  readonly path: string
  readonly bytes: Uint8Array
  readonly isExecutable: boolean
}

export interface ClusterPlan {
  readonly name: string
  readonly namespace: string
  readonly entrance: Application['entrance']
  /** Number of pods of the service that answers visitors. */
  readonly replicas: number
  /** Services whose images are registry references. */
  readonly services: readonly FullService[]
  /** Holds the files of each copy, by its entry. */
  readonly copies: ReadonlyMap<number, readonly CopiedFile[]>
  /** Whether variables are inlined in the pods instead of referring to a Secret. */
  readonly hasPlainVariables?: boolean
  /** Whether a command argument must go into a Secret. */
  readonly isPrivate: (word: string) => boolean
  /** Image with a statically linked BusyBox, which prepares volumes. */
  readonly helperImage: string
  /** Size of each volume, and the total that the containers may write outside volumes. */
  readonly volumeBytes: number
  /** An empty name selects the cluster's default. */
  readonly storageClass: string
  readonly hasUserNamespaces: boolean
  /** Ports at which pods may reach public addresses, in the format of `origin.ports`. */
  readonly publicPorts: string
  readonly architecture: string | undefined
  /** Content of the Docker `config.json` with which nodes pull the images. */
  readonly registryAuth: string | undefined
}

/** Applications under Podman reach key-value stores at these names. */
const storeHosts = ['cache.internal', 'edge.internal']
/** Size limit of a Kubernetes Secret. */
const filesBytesMax = 1024 * 1024

/**
 * Whether a service is a Job. Compose does not say which programs are meant to end, so this also takes those that only
 * use other services, as a migration does. A worker of that form runs as a Job that never ends.
 */
export function isJob(service: FullService, all: readonly FullService[]): boolean {
  const conditions = conditionsOn(service, all)
  if (conditions.includes('service_completed_successfully')) return true
  const { restart, isEntrance, health, waitsFor } = service
  return conditions.length === 0 && waitsFor.length > 0 && restart !== 'always' && !isEntrance && !health
}

/** Returns the conditions under which other services wait for this one. */
export function conditionsOn({ name }: FullService, all: readonly FullService[]): string[] {
  return all.flatMap(({ waitsFor }) =>
    waitsFor.flatMap(({ service, until }) => (service === name ? until : [])),
  )
}

/** Returns the names by which other services reach this one in Compose. */
export function namesOf({ name, aliases }: FullService): string[] {
  return [...new Set([name, ...aliases].map(one => one.toLowerCase()))]
}

/** Returns the numbers of the user and the group. They are NaN for names other than root. */
export function idsOf({ user }: FullService): number[] {
  const parts = user === '' ? [] : user.split(':')
  return parts.map(part => (part === 'root' ? 0 : /^\d{1,9}$/.test(part) ? Number(part) : Number.NaN))
}

/** Returns notes on the differences from Compose. Fault config/invalid names all that a cluster cannot do. */
export function checkPlan({ services, copies }: Pick<ClusterPlan, 'services' | 'copies'>): string[] {
  const problems: string[] = []
  const notes: string[] = []
  for (const service of services) {
    const { name, entrypoint, command, stopSignal } = service
    const key = `services.${name}`
    if (idsOf(service).some(Number.isNaN))
      problems.push(`${key}.user: a cluster needs numbers, such as 1000:1000`)
    if (entrypoint[0] === '' && command.length === 0)
      problems.push(`${key}: it has no entrypoint and no command`)
    if (service.seeds?.length)
      problems.push(
        `${key}.volumes: in a cluster, a volume cannot begin with a folder; put its files into the image`,
      )
    if (service.externalLinks?.length)
      problems.push(`${key}.external_links: a cluster has no links to other applications`)
    for (const host of storeHosts.filter(one => mentions(service, one)))
      problems.push(`${key}: a cluster has no link to ${host}`)
    const files = service.copies.flatMap(({ entry }) => copies.get(entry) ?? [])
    if (files.reduce((sum, { bytes }) => sum + bytes.length, 0) > filesBytesMax)
      problems.push(`${key}: a cluster mounts at most 1 MiB of files; put the others into the image`)
    for (const host of namesOf(service).filter(one => !isDnsLabel(one))) {
      const what = `a cluster cannot resolve the name ${host}; use letters, digits and "-"`
      if (services.some(other => mentions(other, host) && other !== service)) problems.push(`${key}: ${what}`)
      else if (services.length > 1) notes.push(`${key}: ${what}`)
    }
    if (service.tmpfsOptions) notes.push(`${key}.tmpfs: a cluster applies only the size`)
    if (service.restartsMax) notes.push(`${key}.restart: a cluster does not count restarts`)
    if (service.waitsFor.some(one => one.restarts || one.isOptional))
      notes.push(`${key}.depends_on: a cluster ignores restart and required`)
    if (stopSignal !== '') notes.push(`${key}.stop_signal: a cluster sends the signal of the image`)
    for (const { path, isReadOnly } of service.copies)
      if (!isReadOnly) notes.push(`${key}.volumes: ${path} is read-only in a cluster`)
  }
  if (problems.length > 0) throw new Fault('config/invalid', problems.join('\n'))
  return notes
}

function mentions({ environment, entrypoint, command }: FullService, host: string): boolean {
  const texts = [...Object.values(environment), ...entrypoint, ...command]
  return texts.some(text =>
    text
      .toLowerCase()
      .split(/[^\w.-]+/)
      .includes(host),
  )
}
