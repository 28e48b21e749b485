// The private part of an application: the commands, variables and files of its services.
//
// `_app.json` is public. It has what machines need to choose among themselves, and for each machine a key. The files
// below are encrypted with this key, as copies of volumes are (io/volume-archive.ts).

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import {
  type Application,
  folderPattern,
  type Service,
  serviceProblem,
  volumePattern,
} from './application.ts'
import { tmpfsOptions } from './tmpfs-options.ts'

/** JSON file of the services. Service names, and so image names, never begin with an underscore. */
export const servicesFile = 'images/_services'
/** Tar archive with a file or folder for each copy, named by its `entry`. */
export const copiesFile = 'images/_copies'
export const servicesBytesMax = 1024 * 1024
/** Limited because every link of every service takes an address in the application's network. */
export const externalLinksMax = 16

/** Docker's defaults, minus raw sockets, devices, audit messages and file capabilities. */
export const grantedCapabilities = [
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'NET_BIND_SERVICE',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
] as const
export const conditions = ['service_started', 'service_healthy', 'service_completed_successfully'] as const

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const hostName = v.pipe(v.string(), v.regex(/^\w[\w.-]{0,62}$/))
const listOf = <Item extends v.GenericSchema>(item: Item) =>
  v.pipe(v.array(item), v.maxLength(100), v.readonly())

const healthCheck = v.object({
  command: listOf(v.pipe(v.string(), v.excludes('\0'))),
  intervalMs: whole,
  timeoutMs: whole,
  startMs: whole,
  // Compose's `start_interval`: the time between checks during `startMs`.
  startIntervalMs: v.optional(whole),
  retries: whole,
})

const runtime = v.object({
  hostName,
  aliases: listOf(hostName),
  // The service reaches these other applications of its owner under their aliases.
  externalLinks: v.optional(
    v.pipe(listOf(v.object({ application: hostName, alias: hostName })), v.maxLength(externalLinksMax)),
  ),
  // If the Compose file does not say which service has the port for visitors, it is true for all.
  isEntrance: v.boolean(),
  waitsFor: listOf(
    v.object({
      service: v.string(),
      until: v.picklist(conditions),
      // `restart: true` and `required: false` of `depends_on`.
      restarts: v.optional(v.boolean()),
      isOptional: v.optional(v.boolean()),
    }),
  ),
  health: v.optional(healthCheck),
  restart: v.picklist(['no', 'on-failure', 'always', 'unless-stopped']),
  // The count in `on-failure:3`. If absent, restarts are unlimited.
  restartsMax: v.optional(whole),
  capabilities: listOf(v.picklist(grantedCapabilities)),
  switches: listOf(v.picklist(['read_only', 'init', 'tty', 'stdin_open'])),
  sharedMemoryBytes: v.pipe(whole, v.minValue(1)),
  tmpfsOptions: v.optional(listOf(tmpfsOptions)),
  stopSignal: v.pipe(v.string(), v.regex(/^[A-Z0-9+]{0,12}$/)),
  stopMs: whole,
  copies: listOf(
    v.object({ entry: whole, path: v.pipe(v.string(), v.regex(folderPattern)), isReadOnly: v.boolean() }),
  ),
  // A new volume begins with this folder of the archive of copies, and not with the files of the image.
  seeds: v.optional(listOf(v.object({ entry: whole, volume: v.pipe(v.string(), v.regex(volumePattern)) }))),
})

export type HealthCheck = v.InferOutput<typeof healthCheck>
/** Fields that a service has only in its sealed form. */
export type Runtime = v.InferOutput<typeof runtime>
export type FullService = Service & Runtime

export interface SealedServices {
  /** Owner of the name at deployment. A later owner must not get the values. */
  readonly owner: string
  readonly hasPrivateImages: boolean
  readonly services: readonly FullService[]
}

export function sealingPurpose(name: string): string {
  return `services of ${name}`
}

/** The image does not exist, so a machine that cannot open sealed services refuses to run them without their values. */
export function publicPartOf({
  name,
  processors,
  memoryBytes,
  unlimited = [],
  volumes = [],
}: Omit<Service, 'image'>): Service {
  return {
    name,
    image: 'oci:images/_sealed',
    entrypoint: [],
    command: [],
    environment: {},
    user: '',
    workingFolder: '',
    processors,
    memoryBytes,
    ...(unlimited.length > 0 && { unlimited }),
    temporary: [],
    ...(volumes.length > 0 && { volumes }),
  }
}

export function formatSealedServices(sealed: SealedServices): string {
  return JSON.stringify({ version: 2, ...sealed })
}

/**
 * The public part decides about resources and volumes, because machines were chosen by it. Published files are hashed,
 * so the forms of all releases are read. Fault bytes/malformed.
 */
export function parseSealedServices(
  text: string,
  application: Pick<Application, 'services'>,
): SealedServices {
  if (Buffer.byteLength(text) > servicesBytesMax)
    throw malformed(`their commands and variables have more than ${servicesBytesMax} bytes`)
  try {
    const sealed = JSON.parse(text) as SealedServices & {
      version?: 2
      /** Releases 0.4.0 to 0.6.0 wrote some lists under this name. */
      services2?: SealedServices['services']
    }
    const { owner, hasPrivateImages, services2: services = sealed.services } = sealed
    const full = application.services.map((open, i) => {
      const { name, processors, memoryBytes, unlimited, volumes = [] } = open
      const { unlimited: _, ...own } = services[i]!
      // Release 0.3.0 restarted every service that failed, and its applications rely on that.
      const restart = sealed.version === undefined && own.restart === 'no' ? 'on-failure' : own.restart
      const service = {
        ...own,
        restart,
        name,
        processors,
        memoryBytes,
        volumes,
        ...(unlimited && { unlimited }),
      }
      const { issues } = v.safeParse(runtime, service)
      const problem = issues ? `${v.getDotPath(issues[0])} is not valid` : serviceProblem(service)
      if (problem !== undefined) throw malformed(`service "${name}": ${problem}`)
      return service
    })
    return { owner: `${owner}`, hasPrivateImages: hasPrivateImages === true, services: full }
  } catch (error) {
    throw error instanceof Fault ? error : malformed('a field is missing')
  }
}

/** Versions that release 0.2.0 published are hashed, and have no sealed part. */
export function withDefaults(service: Service): FullService {
  return {
    ...service,
    hostName: service.name,
    aliases: [],
    isEntrance: true,
    waitsFor: [],
    restart: 'on-failure',
    capabilities: grantedCapabilities,
    switches: [],
    sharedMemoryBytes: 64 * 1024 ** 2,
    stopSignal: '',
    stopMs: 2000,
    copies: [],
  }
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', `the services cannot run: ${what}`)
}
