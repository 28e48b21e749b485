// The add-on of native/tcp.cc, which sends and reads stored files, limits send queues, and passes sockets on.
//
// It is compiled when the package is installed. Without it, or with `INXT_NATIVE=off`, the same bytes are sent for more
// CPU time.

import type { FilePart } from '../file-part.ts'
import { loadAddOn } from './native-addon.ts'

export interface NativeTcp {
  /** `numbers` are start, end, ino, size and ctimeMs of each file. edge/io/file-sender.ts explains `result`. */
  sendFiles(
    socket: number,
    waitMs: number,
    paths: readonly string[],
    numbers: Float64Array,
  ): Promise<readonly [sentBytes: number, result: number]>
  /** Resolves to the size of the first files, up to one that differs. */
  readFiles(
    buffer: Uint8Array,
    paths: readonly string[],
    numbers: Float64Array,
  ): Promise<readonly [readBytes: number, result: number]>
  /**
   * Reads the beginning of a file from the kernel's cache. Returns the number of bytes, or -1. `results` receives ino,
   * size (-1 without a file) and ctimeMs after the read, and then 1 if the thread had to wait all the same, else 0.
   */
  readCached(path: string, buffer: Uint8Array, results: Float64Array): number
  /** Limits the kernel's unsent bytes to what a TCP socket can send in `ms`. Returns that amount, if it is known. */
  limitUnsent(socket: number, ms: number): number | undefined
  unsentBytes(socket: number): number
  /** Selects the congestion control BBR for a TCP socket. Returns false if the kernel does not offer it. */
  useBbr(socket: number): boolean
  /** Sets the largest segment, in both directions, for the connections that a listener accepts from now on. */
  limitSegments(listener: number, bytes: number): void
  /** Returns a text such as `udp 192.0.2.1 53 shared` for a socket that listens or is not connected. */
  describeListener(descriptor: number): string | undefined
  /** Sends a datagram to a UNIX socket, with a descriptor unless that is -1. Returns 0 or an error number. */
  sendDescriptor(path: string, text: string, descriptor: number): number
}

/** The last two arguments for these files. */
export function fileArguments(parts: readonly FilePart[]): [paths: string[], numbers: Float64Array] {
  const numbers = new Float64Array(5 * parts.length)
  let at = 0
  for (const { start, end, version } of parts) {
    numbers[at++] = start
    numbers[at++] = end
    numbers[at++] = version.inode
    numbers[at++] = version.sizeBytes
    numbers[at++] = version.changedAt
  }
  return [parts.map(({ path }) => path), numbers]
}

let loaded: NativeTcp | undefined | 'untried' = 'untried'

/** Undefined if this machine has no add-on. */
export function nativeTcp(): NativeTcp | undefined {
  if (loaded === 'untried') loaded = loadAddOn<NativeTcp>('tcp')
  return loaded
}
