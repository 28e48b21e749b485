// Moves large values a few at a time. A read first learns the size of such a value, and then waits for its turn, so
// that many concurrent reads cannot fill the memory of an edge or the buffers of an engine.

import { sizeText } from '../../../base/bytes.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { settingDefinitions } from '../../../config/all-settings.ts'
import type { Host } from '../../../services/host.ts'
import { valueBytesMax } from '../api/values.ts'
import type { KeyRequest, KeyResult, StoreRequest } from './leader/store-messages.ts'

type Run = (space: string, request: KeyRequest) => Promise<KeyResult>

export const smallValueBytesMax = 1024 * 1024
/** Copies of a value on its way: the message, the engine's reply, and the log. */
const copies = 3
/** A function makes three copies: the received parts, their text, and its response. The edge's own then goes. */
const readerCopies = 2
/** Time after which those copies are part of the measured memory. */
const readerMs = 1000
/** With less memory than this, full zones, stores and caches leave no room for the copies of a larger value. */
const smallServer = { memoryBytes: 768 * 1024 * 1024, valueBytesMax: 4 * 1024 * 1024 }

export const isLargeRequest = (request: StoreRequest): boolean =>
  (request.kind === 'put' && request.value.length > smallValueBytesMax) ||
  (request.kind === 'get' && (request.bytesMax ?? 0) > smallValueBytesMax)

export const readLimitOf = ({ bytesMax }: KeyRequest & { kind: 'get' }): number =>
  Math.min(valueBytesMax, bytesMax ?? valueBytesMax)

/** Answers a read whose value exceeds `readLimitOf`. Fault store/full if no read can take it. */
export function sizeOnly(bytes: number): KeyResult {
  if (bytes <= valueBytesMax) return { largeBytes: bytes }
  throw new Fault('store/full', `the value has ${bytes} bytes, and this edge reads at most ${valueBytesMax}`)
}

function tooLargeToRead(): Fault {
  const { memoryBytes, valueBytesMax } = smallServer
  return new Fault('store/full', `on this server, a value can have at most ${sizeText(valueBytesMax)}`, {
    meaning: `With less than ${sizeText(memoryBytes)} of memory, it might not be able to read a larger one.`,
    hint: 'Put the data into a bucket, or ask the operator for more memory.',
  })
}

/** Adds Fault function/limited while memory is short, and store/full for a value that is too large for the server. */
export function withLargeValues(run: Run, host: Pick<Host, 'memory' | 'clock' | 'settings'>): Run {
  const { memory, clock, settings } = host
  // An operator who gives stores the limit of a large server also wants its values.
  const isSmallServer = (): boolean =>
    memory.totalBytes < smallServer.memoryBytes &&
    settings['functions.storeBytesMax'] < settingDefinitions['functions.storeBytesMax'].default
  const inOrder = createKeyedMutex()
  let refusal: { readonly bytes: number; readonly fault: Fault } | undefined
  const inTurn = <T>(space: string, bytes: number, move: () => Promise<T>): Promise<T> => {
    const before = refusal
    return inOrder(space, async () => {
      // Those that have waited behind a refused one would each wait as long again.
      const isStillShort = memory.spareBytes < copies * bytes
      if (refusal !== undefined && refusal !== before && bytes >= refusal.bytes && isStillShort)
        throw refusal.fault
      return move().catch(fault => {
        if (isFault(fault, 'function/limited')) refusal = { bytes, fault }
        throw fault
      })
    })
  }
  const readLarge = (space: string, request: KeyRequest, bytes: number): Promise<KeyResult> => {
    const read = Promise.withResolvers<KeyResult>()
    inTurn(space, bytes, async () => {
      const result = await memory.admit(copies * bytes, () => run(space, request))
      await memory.admit(readerCopies * bytes, async () => {
        read.resolve(result)
        // The next read would otherwise be given the memory that this reader is about to take.
        if (memory.spareBytes < copies * bytes)
          await new Promise<void>(resolve => clock.after(readerMs, resolve))
      })
    }).catch(read.reject)
    return read.promise
  }
  return async (space, request) => {
    if (request.kind === 'put' && isLargeRequest(request)) {
      const bytes = request.value.length
      if (isSmallServer() && bytes > smallServer.valueBytesMax) throw tooLargeToRead()
      return inTurn(space, bytes, () => memory.admit(copies * bytes, () => run(space, request)))
    }
    if (request.kind !== 'get') return run(space, request)
    const result = await run(space, { ...request, bytesMax: smallValueBytesMax })
    if (result.largeBytes === undefined) return result
    return readLarge(
      space,
      { ...request, bytesMax: valueBytesMax },
      Math.min(valueBytesMax, result.largeBytes),
    )
  }
}
