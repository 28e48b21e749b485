// Reads zone files on a separate thread, so that neither parsing nor the garbage collection of a million records (a
// tenth of a second) delays queries.
//
// The thread exists only while there is something to read, and its memory is freed with it.

import { Worker } from 'node:worker_threads'
import { Fault, type FaultCode } from '../../../base/fault.ts'
import { openVersion, type PackedVersion } from './load-zone-file.ts'
import type { ReadZone, ZoneFile, ZoneVersion } from './zone-files.ts'

export interface ReadRequest {
  readonly id: number
  readonly zone: ZoneFile
  readonly known: string | undefined
}

export interface ReadResponse {
  readonly id: number
  readonly version?: PackedVersion | undefined
  readonly fault?: { readonly code: FaultCode; readonly message: string }
}

/** Reading a million signed names takes about 3 GB; a tenth of that remains. */
const memoryMb = 4096

export interface ZoneReader extends Disposable {
  /**
   * Rejects with the Faults of `readVersion`, and with Fault `bytes/too-large` if the zone needs too much memory.
   */
  readonly read: ReadZone
}

interface Reading extends PromiseWithResolvers<ZoneVersion | undefined> {
  readonly request: ReadRequest
}

export function createZoneReader(maxOldGenerationSizeMb = memoryMb): ZoneReader {
  /** In reading order. */
  const waiting = new Map<number, Reading>()
  let thread: Worker | undefined
  let lastId = 0
  const end = (): void => {
    void thread?.terminate()
    thread = undefined
  }
  const receive = ({ id, version, fault }: ReadResponse): void => {
    const one = waiting.get(id)
    waiting.delete(id)
    if (waiting.size === 0) end()
    if (fault !== undefined) one?.reject(new Fault(fault.code, fault.message))
    else one?.resolve(version && openVersion(version))
  }
  /** The thread crashed with the first request; the others are sent to a new thread. */
  const fail = (error: Error): void => {
    thread = undefined
    const [at, ...others] = waiting.values()
    if (at === undefined) return
    waiting.delete(at.request.id)
    at.reject(faultOf(error, at.request.zone.file, maxOldGenerationSizeMb))
    for (const { request } of others) post(request)
  }
  const begin = (): Worker => {
    const worker = new Worker(new URL('./zone-reader-worker.ts', import.meta.url), {
      resourceLimits: { maxOldGenerationSizeMb },
    })
    worker.on('message', receive)
    worker.once('error', (error: Error) => worker === thread && fail(error))
    return worker
  }
  const post = (request: ReadRequest): void => {
    thread ??= begin()
    thread.postMessage(request)
  }
  return {
    read({ apex, file }, known) {
      const request: ReadRequest = { id: ++lastId, zone: { apex, file }, known }
      const one = { ...Promise.withResolvers<ZoneVersion | undefined>(), request }
      waiting.set(request.id, one)
      post(request)
      return one.promise
    },
    [Symbol.dispose]: end,
  }
}

function faultOf(error: Error & { readonly code?: unknown }, file: string, memoryMb: number): Error {
  if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY') return error
  return new Fault('bytes/too-large', `${file} takes more than ${memoryMb} MiB to read`, { cause: error })
}
