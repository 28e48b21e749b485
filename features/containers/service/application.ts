// An application as its owner publishes it: programs in images, and the machines that may run them.
//
// The file `_app.json` in a published folder has this form. It is untrusted, so every field is checked before it
// reaches a machine.

import { Fault } from '../../../base/fault.ts'
import { applicationFile } from '../../../edge/sites/applications.ts'

export interface Application {
  /** See `versionOf`. Use `volumesOf` to learn whether there are volumes. */
  readonly version: 1 | 2 | 3
  /** Changes with each deployment, but not when the number of machines does: then nothing starts again. */
  readonly build: string
  /** Peers that may run the application, in order of preference. */
  readonly machines: readonly string[]
  /** Number of machines that run the application at once. */
  readonly count: number
  /** Maximum number of machines under high load. Defaults to `count`. */
  readonly countMax?: number
  /** Countries allowed for machines that join later. An empty list allows all. */
  readonly countries?: readonly string[]
  /** Port that serves requests. `health` is a path; without one, an open port counts as healthy. */
  readonly entrance: { readonly port: number; readonly health: string }
  /** Ingresses for rules such as `app:admin.shop`. */
  readonly furtherEntrances?: readonly FurtherIngress[]
  /** Whether it was deployed with access rules. */
  readonly isGuarded?: boolean
  /** Sites and applications of the same owner or team that may bypass its access rules (callers.ts). */
  readonly callers?: readonly string[] | undefined
  /** The services share a private network, in which each can be reached by its name. */
  readonly services: readonly Service[]
  /** Copies of the volumes from earlier epochs name no members (volume-replica.ts), so the first machines decide. */
  readonly volumeEpoch?: number
  /** Says which responses wait until a second machine has the volumes. The default is `always`. */
  readonly waitForCopy?: WaitForCopy
  /** Whether single services may start beside their old versions (overlapping-services.ts). */
  readonly overlaps?: boolean
  /** Opens the archives that podman-volumes.ts converts. No new version has it. */
  readonly volumeKeys?: Readonly<Record<string, string>>
  /** If set, the volumes are claims in a cluster, which is the only machine (engine-choice.ts). */
  readonly volumeEngine?: 'kubernetes'
  /** Holds the key of the private part (sealed-services.ts), encrypted for each machine, by peer id. */
  readonly serviceKeys?: Readonly<Record<string, string>>
}

export interface FurtherIngress {
  readonly name: string
  readonly service: string
  readonly port: number
}

export interface Service {
  readonly name: string
  /** Podman reference relative to the published folder: `oci:images/web` or `docker-archive:images/web.tar`. */
  readonly image: string
  /** Empty lists keep the image's defaults. */
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Empty for the image's default user. */
  readonly user: string
  readonly workingFolder: string
  /** CPU cores; may be fractional. */
  readonly processors: number
  readonly memoryBytes: number
  /** Resources without a limit in the Compose file, whose figures above do not apply. Use `limitsOf`. */
  readonly unlimited?: readonly Resource[]
  /** Folders kept in memory, whose files count as memory use. */
  readonly temporary: readonly string[]
  /** Folders whose content outlives containers and machines. */
  readonly volumes?: readonly Volume[]
}

export interface Volume {
  readonly name: string
  readonly path: string
  readonly isReadOnly?: boolean
}

export const resources = ['processors', 'memoryBytes'] as const
export type Resource = (typeof resources)[number]

export const waitsForCopy = ['always', 'unsafe-methods', 'never'] as const
export type WaitForCopy = (typeof waitsForCopy)[number]

export const applicationBytesMax = 64 * 1024
export const countMax = 16
/** Limit on standby machines, which replace failed ones. */
export const sparesMax = 8
const machinesMax = countMax + sparesMax
export const servicesMax = 32
export const volumesMax = 32
export const furtherIngressesMax = 8
export const callersMax = 100
/** More services or volumes need version 3. */
const simplePartsMax = 8
const textsMax = 100
const variablesMax = 500
const mib = 1024 * 1024
export const memoryBytesMin = 8 * mib
export const processorsMin = 0.05

const label = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/
export const serviceNamePattern = /^[a-z0-9][a-z0-9_.-]{0,39}$/
const imagePattern = /^(oci|oci-archive|docker-archive):images\/[a-z0-9_-][a-z0-9_.-]{0,60}$/
export const folderPattern = /^(?!.*\/\.\.(\/|$))\/[\w./-]{1,200}$/
export const volumePattern = /^[a-z0-9][a-z0-9_-]{0,39}$/
export const ingressNamePattern = /^[a-z0-9](?:[a-z0-9-]{0,28}[a-z0-9])?$/
export const healthPattern = /^(\/[!-~]{0,200})?$/

/** Fault bytes/malformed names the first field that is not valid. */
export function parseApplication(text: string): Application {
  const bytes = Buffer.byteLength(text)
  if (bytes > applicationBytesMax)
    throw malformed(
      `it has ${bytes} bytes, and at most ${applicationBytesMax} are allowed: shorten the commands and the environment`,
    )
  let value: Application
  try {
    value = JSON.parse(text)
  } catch {
    throw malformed('it is not JSON')
  }
  let problem: string | undefined
  try {
    problem = problemOf(value)
  } catch {
    problem = 'a field is missing' // or has another type than the checks expect
  }
  if (problem !== undefined) throw malformed(problem)
  return value
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', `${applicationFile} does not describe an application: ${what}`)
}

function problemOf(value: Application): string | undefined {
  const { version, build, machines, count, entrance, services } = value
  const volumes = volumesOf(value)
  if (version !== versionOf(value)) return 'its version is unknown'
  if (!/^[\w-]{1,64}$/.test(build)) return '"build" must be 1 to 64 letters and digits'
  if (!isList(machines, machinesMax) || new Set(machines).size < machines.length)
    return `"machines" must be a list of at most ${machinesMax} peers`
  if (!isWhole(count, 1, countMax)) return `"count" must be from 1 to ${countMax}`
  if (value.countMax !== undefined && !isWhole(value.countMax, count, volumes.length > 0 ? 1 : countMax))
    return `"countMax" must be from ${count} to ${countMax}, and 1 with volumes`
  if (!isList(value.countries ?? [], 300)) return '"countries" must be a list'
  if (!isList(value.callers === undefined ? [] : value.callers, callersMax)) return '"callers" must be a list'
  if (!isWhole(entrance.port, 1, 65_535)) return '"port" must be from 1 to 65535'
  if (!healthPattern.test(entrance.health)) return '"health" must be a path'
  if (!Array.isArray(services) || services.length < 1 || services.length > servicesMax)
    return `there must be 1 to ${servicesMax} services`
  if (new Set(services.map(({ name }) => name)).size < services.length)
    return 'two services have the same name'
  const { furtherEntrances: further = [] } = value
  const isEntrance = ({ name, service, port }: FurtherIngress): boolean =>
    isText(name) &&
    ingressNamePattern.test(name) &&
    services.some(one => one.name === service) &&
    isWhole(port, 1, 65_535)
  const names = new Set(further.map(({ name }) => name))
  if (further.length > furtherIngressesMax || names.size < further.length || !further.every(isEntrance))
    return '"furtherEntrances" is not valid'
  if (volumes.length > volumesMax) return `there can be at most ${volumesMax} volumes`
  if (volumes.length > 0 && count > 1) return 'an application with volumes runs on one machine at a time'
  if (!isWhole(value.volumeEpoch ?? 0, 0, 2 ** 50)) return '"volumeEpoch" is not valid'
  if (!waitsForCopy.includes(value.waitForCopy ?? 'always')) return '"waitForCopy" is not valid'
  for (const field of ['volumeKeys', 'serviceKeys'] as const) {
    const keys = Object.values(value[field] ?? {})
    if (keys.length > machinesMax || !keys.every(key => /^[\w-]{1,400}$/.test(key)))
      return `"${field}" is not valid`
  }
  for (const service of services) {
    const found = serviceProblem(service)
    if (found !== undefined) return `service ${JSON.stringify(`${service.name}`.slice(0, 40))}: ${found}`
  }
  return undefined
}

export function serviceProblem(service: Service): string | undefined {
  const { name, image, entrypoint, command, environment, user, workingFolder, temporary } = service
  const { volumes = [] } = service
  if (!volumes.every(volume => volumePattern.test(volume.name) && folderPattern.test(volume.path)))
    return 'its volumes are not valid'
  if (!serviceNamePattern.test(name)) return 'its name is not valid'
  if (!imagePattern.test(image)) return 'its image is not part of the folder'
  if (!isList(entrypoint, textsMax) || !isList(command, textsMax))
    return `its command must be a list of at most ${textsMax} words`
  const values = Object.entries(environment)
  if (values.length > variablesMax) return `its environment has more than ${variablesMax} variables`
  const [invalid] = values.find(([key, text]) => !/^\w[\w.[\]-]{0,199}$/.test(key) || !isText(text)) ?? []
  if (invalid !== undefined) return `its variable ${JSON.stringify(invalid.slice(0, 100))} is not valid`
  if (!/^[\w.-]{0,40}(:[\w.-]{1,40})?$/.test(user)) return 'its user is not valid'
  if (workingFolder !== '' && !folderPattern.test(workingFolder)) return 'its working folder is not valid'
  if (!isList(temporary, 16) || !temporary.every(path => folderPattern.test(path)))
    return 'its temporary folders must be at most 16 absolute paths'
  if (!(service.unlimited ?? []).every(one => resources.includes(one))) return 'its limits are not valid'
  if (!(service.processors >= processorsMin && service.processors <= 1024))
    return `it needs at least ${processorsMin} CPUs`
  return isWhole(service.memoryBytes, memoryBytesMin, 2 ** 50)
    ? undefined
    : 'it needs at least 8 MiB of memory'
}

function isWhole(value: number, min: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max
}

function isText(value: unknown): boolean {
  return typeof value === 'string' && !value.includes('\0')
}

function isList(value: readonly string[], countMax: number): boolean {
  return Array.isArray(value) && value.length <= countMax && value.every(isText)
}

/** Returns the lowest version that describes an application. Published files are hashed, so this rule is fixed. */
export function versionOf(
  application: Pick<Application, 'services' | 'furtherEntrances' | 'isGuarded'>,
): Application['version'] {
  const { services, furtherEntrances = [], isGuarded } = application
  const volumes = volumesOf(application).length
  if (furtherEntrances.length > 0 || isGuarded || Math.max(services.length, volumes) > simplePartsMax)
    return 3
  return volumes > 0 ? 2 : 1
}

/** Returns the names of all volumes. */
export function volumesOf({
  services,
}: {
  readonly services: readonly Pick<Service, 'volumes'>[]
}): readonly string[] {
  return [...new Set(services.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name)))]
}

/** A limit is undefined if the service has none of its own. */
export function limitsOf(
  service: Pick<Service, Resource | 'unlimited'>,
): Record<Resource, number | undefined> {
  const limit = (one: Resource) => (service.unlimited?.includes(one) ? undefined : service[one])
  return { processors: limit('processors'), memoryBytes: limit('memoryBytes') }
}

/** Returns what a machine reserves for all services together. A service without a limit reserves next to nothing. */
export function needsOf({ services }: Pick<Application, 'services'>): {
  processors: number
  memoryBytes: number
} {
  const sum = (one: Resource, least: number): number =>
    services.reduce((total, service) => total + (limitsOf(service)[one] ?? least), 0)
  return { processors: sum('processors', 0), memoryBytes: sum('memoryBytes', memoryBytesMin) }
}

/** The name of an application is a label of the registry. */
export function isApplicationName(text: string): boolean {
  return label.test(text)
}
