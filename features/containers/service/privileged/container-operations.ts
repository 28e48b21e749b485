// What an edge may ask of the hosting runtime about containers.
//
// A pod holds the network and the users of one application, and has a container for each service. Every operation but
// `attach` and `execute` may be repeated without harm. Paths and commands in requests apply inside a container.

import * as v from 'valibot'
import type { Infer } from '../../../../base/schema.ts'
import { diskUse } from '../../api.ts'
import { serviceNamePattern } from '../application.ts'
import { slotMax } from '../pod-addresses.ts'
import { grantedCapabilities } from '../sealed-services.ts'
import { tmpfsOptions } from '../tmpfs-options.ts'
import { defineOperations } from './operation.ts'
import { tenureKey, volumeName } from './volume-operations.ts'

const matching = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const whole = (min: number, max: number) => v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max))
const listOf = <Item extends v.GenericSchema>(item: Item, countMax = 1000) =>
  v.pipe(v.array(item), v.maxLength(countMax), v.readonly())

export const podPattern = /^[a-z0-9][a-z0-9-]{0,59}$/
/** The longest time that a program gets to end, or a command to finish. */
export const waitMsMax = 86_400_000

const pod = matching(podPattern)
const service = matching(serviceNamePattern)
const digest = matching(/^[0-9a-f]{64}$/)
const bytes = whole(1, 2 ** 50)
const text = v.pipe(v.string(), v.excludes('\0'))
const hostName = matching(/^\w[\w.-]{0,252}$/)
const address = matching(/^(127\.0\.0\.1|(172\.17\.255|192\.0\.2)\.(25[0-4]|2[0-4]\d|1\d\d|[1-9]\d?))$/)
/** A colon or a comma would begin an option of the mount. */
const innerPath = matching(/^(?!.*\/\.\.(\/|$))\/[^\p{Cc}:,]{0,1000}$/u)
const mount = { path: innerPath, isReadOnly: v.boolean() }

const definition = v.strictObject({
  imageId: digest,
  hostName,
  entrypoint: listOf(text),
  command: listOf(text),
  environment: listOf(v.strictTuple([matching(/^\w[\w.[\]-]{0,199}$/), text])),
  user: matching(/^[\w.-]{0,40}(:[\w.-]{1,40})?$/),
  workingFolder: v.union([v.literal(''), innerPath]),
  capabilities: listOf(v.picklist(grantedCapabilities)),
  switches: listOf(v.picklist(['read_only', 'init', 'tty', 'stdin_open'])),
  // A service without these limits shares what the others leave.
  memoryBytes: v.optional(bytes),
  processors: v.optional(v.pipe(v.number(), v.minValue(0.01), v.maxValue(1024))),
  sharedMemoryBytes: bytes,
  stopSignal: matching(/^[A-Z0-9+]{0,12}$/),
  // The program is killed this long after the stop signal.
  stopMs: whole(0, waitMsMax),
  temporary: listOf(innerPath),
  tmpfsOptions: v.optional(listOf(tmpfsOptions)),
  volumes: listOf(v.strictObject({ name: volumeName, ...mount })),
  copies: listOf(v.strictObject({ id: digest, ...mount })),
})
export type ContainerDefinition = Infer<typeof definition>

const network = v.strictObject({
  hosts: listOf(v.strictObject({ address, names: listOf(hostName) })),
  // The forwarder listens at these further addresses of the bridge.
  addresses: listOf(address),
})
export type PodNetwork = v.InferOutput<typeof network>

const copy = v.strictObject({
  entry: whole(0, 1e6),
  id: digest,
  // Says what every user of a container may write.
  writable: v.picklist(['nothing', 'folders', 'all']),
})
export type ArchivedCopy = v.InferOutput<typeof copy>

const container = {
  hash: digest,
  slot: whole(0, slotMax),
  tenure: tenureKey,
  definition,
  // A new volume begins with this copy, and not with the files of the image.
  seeds: listOf(v.strictObject({ volume: volumeName, id: digest })),
}
export type Container = Infer<v.ObjectSchema<typeof container, undefined>>

const exit = v.object({ code: v.number(), isOutOfMemory: v.boolean() })
const containerState = v.object({
  // Absent before the first start, and after `stop`.
  sinceStartMs: v.optional(v.number()),
  exit: v.optional(exit),
})
export type ContainerState = v.InferOutput<typeof containerState>

const usage = v.object({ service, cpuMs: v.number(), memoryBytes: v.number(), outOfMemoryKills: v.number() })
export type ContainerUsage = v.InferOutput<typeof usage>

const cursor = v.strictObject({ file: v.number(), offset: whole(0, 2 ** 50) })
export type LogCursor = v.InferOutput<typeof cursor>

/** Index of a spare address (pod-addresses.ts). */
const spare = v.optional(whole(0, 127))
const ofPod = v.strictObject({ pod })
const ofService = v.strictObject({ pod, service })

export const containerOperations = defineOperations('containers', {
  /** Reads an archive, and returns the ID of its image. `bytesMax` applies before and after unpacking. */
  importImage: {
    request: v.strictObject({ format: v.picklist(['oci-archive', 'docker-archive']), bytesMax: bytes }),
    response: digest,
  },
  /** Removes the images and copies that no container uses. */
  prune: { request: v.strictObject({}) },
  /** The services without a memory limit may together use what those with a limit leave of `bytesMax`. */
  shareMemory: { request: v.strictObject({ bytesMax: bytes }) },
  /** Returns the pods, the oldest first. */
  list: { request: v.strictObject({}), response: v.array(v.object({ pod, isAlive: v.boolean() })) },

  createPod: {
    request: v.strictObject({
      pod,
      // The services then reach each other at `localhost`.
      sharesLoopback: v.boolean(),
      // The limit applies to all that the containers write outside their volumes.
      writtenBytesMax: v.optional(bytes),
    }),
  },
  /** Programs that still run get their stop signal, and a short time. */
  removePod: { request: ofPod },
  /** Keeps a text for the next process of the edge. The runtime does not read it. */
  writeNote: { request: v.strictObject({ pod, note: v.string() }) },
  readNote: { request: ofPod, response: v.string() },
  setNetwork: { request: v.strictObject({ pod, network }) },
  /** Replaces the forwarder of the pod (io/port-forwarder.ts), and returns the folder of its sockets. */
  startForwarder: { request: ofPod, response: v.string() },
  /** Reads a tar archive, and keeps each of its entries under an ID that the pod does not have yet. */
  addCopies: {
    request: v.strictObject({ pod, copies: listOf(copy, 10_000) }),
  },
  /** Returns why the pod cannot continue, or an empty string. */
  check: { request: ofPod, response: v.string() },
  /** Adjusts the space for files outside volumes, and returns its use. Null if they have no disk of their own. */
  fitLayers: { request: ofPod, response: v.nullable(diskUse) },
  /** Returns the hash of the container of each service. */
  hashes: { request: ofPod, response: v.array(v.tuple([service, v.string()])) },
  /** The figures count from the start of each running container. */
  usage: { request: ofPod, response: v.array(usage) },

  /** Replaces the container of the service, unless it has this hash. It starts no program. */
  create: { request: v.strictObject({ pod, service, ...container }) },
  remove: { request: ofService },
  /** Does nothing if the program runs, or if `attempt` is that of the last start. */
  start: { request: v.strictObject({ pod, service, attempt: v.pipe(v.string(), v.uuid()), spare }) },
  /** Whether `start` accepts `spare`, which needs nft. */
  hasSpareAddresses: { request: v.strictObject({}), response: v.boolean() },
  /** Gives the address of its slot to a container that was started with `spare`. */
  takeAddress: { request: ofService },
  stop: { request: ofService },
  state: { request: ofService, response: containerState },
  /** Returns the whole lines after `cursor`, or the last ones without it, in the format of Kubernetes. */
  readLog: {
    request: v.strictObject({ pod, service, cursor: v.optional(cursor) }),
    response: v.object({ text: v.string(), cursor: v.optional(cursor), skippedBytes: v.number() }),
  },
  /** Runs a command, and returns the first part of its output. */
  execute: {
    request: v.strictObject({ pod, service, command: listOf(text), timeoutMs: whole(1, waitMsMax) }),
    response: v.object({ code: v.number(), stdout: v.string(), stderr: v.string() }),
  },
  /** Runs a command with the streams of the call, and returns its exit code. */
  attach: {
    request: v.strictObject({
      pod,
      service,
      command: listOf(text, 10_000),
      hasTerminal: v.boolean(),
      size: v.optional(v.strictObject({ rows: whole(0, 65_535), columns: whole(0, 65_535) })),
    }),
    response: v.number(),
  },
})
