// The add-on of native/udp.cc, which receives and sends datagrams in batches.
//
// It is compiled when the package is installed. Without it, or with `INXT_NATIVE=off`, servers use `node:dgram`: the
// same answers for more CPU time. `INXT_NATIVE` can also be the path of another build.

import type { Log } from '../../base/io/log.ts'
import { loadAddOn } from '../../base/io/native-addon.ts'

declare const socket: unique symbol
/** A socket of the add-on. */
export type NativeSocket = { readonly [socket]: true }

declare const table: unique symbol
/** Answers that the add-on sends by itself. */
export type NativeTable = { readonly [table]: true }

declare const upstream: unique symbol
/** The queries to other servers. */
export type NativeUpstream = { readonly [upstream]: true }

/**
 * Apex; three numbers for each type: itself, and the groups of its answers and of missing names; `octets`, `slots`,
 * `seed`, and whether the zone is signed.
 */
export type NativeZone = readonly [
  Uint8Array,
  Uint16Array,
  Uint8Array | undefined,
  Uint32Array | undefined,
  number,
  boolean,
]

export interface NativeUdp {
  /**
   * Throws the system's error, such as EADDRINUSE. Sockets with a thread share their port. `onBatch` gets the number of
   * datagrams in `input`, whose sizes are in `lengths`, and replaces the sizes by those of the answers in `output`, 0
   * for none. Negative ones belong to answers from `ready`, and remain. It gets 0 when `ready` needs permission.
   */
  open(
    address: string,
    port: number,
    receiveBytes: number,
    hasThread: boolean,
    onBatch: (count: number) => void,
    input: Uint8Array,
    output: Uint8Array,
    peers: Uint8Array,
    lengths: Int32Array,
    ready: NativeTable | undefined,
  ): NativeSocket
  port(socket: NativeSocket): number
  /** `peer` is a copy of an entry of `peers`. Returns whether the system took the datagram. */
  send(socket: NativeSocket, answer: Uint8Array, peer: Uint8Array): boolean
  close(socket: NativeSocket): void
  /** The arrays must live as long as the table. No limit applies if `limitBuckets` is 0. */
  createTable(
    places: number,
    isLoopbackOnly: boolean,
    control: Float64Array,
    limitMemory: Uint8Array,
    limitBuckets: number,
    limitSeed: number,
  ): NativeTable
  set(
    table: NativeTable,
    packet: Uint8Array,
    answer: Uint8Array,
    group: number,
    limitKey: number,
    ageMs: number,
    lifeMs: number,
    ttlsAt: Uint16Array,
    client: Uint8Array,
    isVerified: boolean,
  ): void
  clear(table: NativeTable): void
  /** The arrays must live until the next call, after which none of them is read any more. */
  useZones(table: NativeTable, zones: readonly NativeZone[]): void
  /** The secret for cookies of a day, which is counted since 1970. */
  useSecret(table: NativeTable, secret: Uint8Array, day: number): void
  /** Writes the number of answers of each group that were sent since the last call. */
  takeSent(table: NativeTable, into: Uint32Array): void
  /** What a socket does with a packet from `address`: returns the size of the answer in `output`, or 0. */
  find(table: NativeTable, packet: Uint8Array, address: Uint8Array, output: Uint8Array): number
  /**
   * `onAnswers` gets the number of datagrams in `input`. Each has three numbers in `answers`: the query, the start, and
   * the size, which is negative after an error.
   */
  openUpstream(onAnswers: (count: number) => void, input: Uint8Array, answers: Float64Array): NativeUpstream
  /** Sends a query from a new port. Returns its identifier, or -1 if the system refused. */
  ask(upstream: NativeUpstream, address: string, port: number, packet: Uint8Array): number
  /** Returns false after an error. */
  askAgain(upstream: NativeUpstream, query: number, packet: Uint8Array): boolean
  endQuery(upstream: NativeUpstream, query: number): void
}

let loaded: NativeUdp | undefined | 'untried' = 'untried'
let isLogged = false

/** Undefined if this machine has no add-on, which is logged once. */
export function nativeUdp(log?: Log): NativeUdp | undefined {
  const wanted = process.env.INXT_NATIVE
  if (wanted === 'off') return undefined
  if (loaded === 'untried') loaded = loadAddOn<NativeUdp>('udp', wanted)
  if (loaded === undefined && log !== undefined && !isLogged) {
    isLogged = true
    log.info('dns: without a current add-on for UDP, answers take more CPU time; `npm install` compiles it')
  }
  return loaded
}
