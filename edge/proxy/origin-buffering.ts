// Keeps slow visitors from holding the workers of an origin, like nginx's proxy_request_buffering and proxy_buffering.
//
// A request is sent once its body has arrived, and with its length, without which Django reads no body. A response is
// read ahead of a slow visitor. Whatever exceeds the limits is streamed, except an upload without a length.

import type { Clock } from '../../base/io/clock.ts'
import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import type { Meter } from '../../base/meter.ts'
import { type Cancellation, cancellationOf } from '../semantics/cancellation.ts'
import { type Field, fieldValue, hasField, withChanges } from '../semantics/message.ts'
import {
  isGrpc,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
  type Outcome,
} from './origin-messages.ts'
import { Spool, type SpoolFile, type SpoolOptions } from './spool.ts'

export interface Buffers {
  /** Limit on one body, other than an upload without a length. */
  readonly bytesMax: number
  /** Limits for all sites and threads together. */
  readonly totalBytesMax: number
  readonly filesMax: number
  readonly createFile: () => SpoolFile
}

export interface BufferingOptions {
  /** Without them, all bodies are streamed. */
  readonly buffers?: Buffers | undefined
  readonly counts: SharedCounts
  readonly meter: Meter
  readonly after: Clock['after']
}

/** Read rate from which a visitor is served without spooling to disk. */
const fastReader = { bytes: 2 * 1024 * 1024, intervalMs: 100 }
/** At full speed, reading ahead would fill the origin's link, and delay its small responses. */
const aheadBytesPerS = 10_000_000
/** Idle time after which an unread spool is dropped. */
const unreadMsMax = 600_000
/** Messages of these types are meant to be read as they arrive. */
const streamTypes = /^(text\/event-stream|application\/connect\+|multipart\/x-mixed-replace)/i
const noRoom: OriginFailure = {
  failure: 'busy',
  what: 'the upload is too large for the free space in the edge’s buffer',
  needsLength: true,
}

export function withBuffering(origin: Origin, site: string, options: BufferingOptions): Origin {
  const { buffers, counts, meter, after } = options
  if (buffers === undefined || buffers.bytesMax === 0) return origin
  const disk = new SharedFairShare(counts, 'spooled bytes', buffers.totalBytesMax)
  const spoolsOf = (user: string): SpoolOptions => ({
    ...buffers,
    large: new SharedFairShare(counts, 'spools', buffers.filesMax).shareOf(user),
    diskBytes: disk.shareOf(user),
    onShortage: () => meter.count('origin.unbuffered'),
  })
  const uploads = spoolsOf(`uploads ${site}`)
  const downloads = { ...spoolsOf(`downloads ${site}`), pace: pacer(after) }
  /** Leaves as much room to the site's other visitors as the upload takes. */
  const unsizedUpload = (): SpoolOptions => {
    let heldBytes = 0
    const acquire = (bytes: number): boolean => disk.acquire(`uploads ${site}`, bytes, (heldBytes += bytes))
    return { ...uploads, bytesMax: buffers.totalBytesMax, diskBytes: { ...uploads.diskBytes, acquire } }
  }
  const isStreamed = (fields: readonly Field[]): boolean =>
    Number(fieldValue(fields, 'content-length')) > buffers.bytesMax ||
    isGrpc(fields) ||
    streamTypes.test(fieldValue(fields, 'content-type') ?? '')
  const send = (request: OriginRequest): Promise<Outcome> =>
    origin.request(request).then(outcome => {
      if ('failure' in outcome || outcome.whole !== undefined || outcome.tunnel !== undefined) return outcome
      // Players request the whole rest of a video, and often read little of it.
      if (outcome.status === 206 || isStreamed(outcome.fields)) return outcome
      return { ...outcome, body: readAhead(outcome, downloads, cancellationOf(request), after) }
    })
  const upload = async (request: OriginRequest, source: AsyncIterable<Uint8Array>): Promise<Outcome> => {
    const cancellation = cancellationOf(request)
    const hasLength = hasField(request.fields, 'content-length')
    const body = new Spool(
      source[Symbol.asyncIterator](),
      hasLength ? uploads : unsizedUpload(),
      cancellation,
    )
    let outcome: Outcome = { failure: 'broken', what: 'the body of the request did not arrive completely' }
    try {
      const state = await body.filled
      if (cancellation.reason !== undefined) throw cancellation.reason
      if (state === 'full' && !hasLength) return noRoom
      const length: Field[] = hasLength ? [] : [['Content-Length', String(body.receivedBytes)]]
      if (state !== 'failed')
        outcome = await send(withChanges(request, { body, fields: [...request.fields, ...length] }))
      return outcome
    } finally {
      if ('failure' in outcome) body.close()
      else void outcome.ended.then(() => body.close())
    }
  }
  return {
    name: origin.name,
    request(request) {
      const { body, upgrade, fields } = request
      return body === undefined || upgrade !== undefined || isStreamed(fields)
        ? send(request)
        : upload(request, body)
    },
  }
}

/** The downloads of an origin take turns. */
function pacer(after: Clock['after']): (bytes: number) => Promise<void> {
  let last = Promise.resolve()
  return bytes =>
    (last = last.then(() => new Promise(resolve => after((1000 * bytes) / aheadBytesPerS, resolve))))
}

/** Passes a body on directly, and through a spool from the first interval in which the visitor takes little. */
function readAhead(
  { body, ended }: OriginAnswer,
  options: SpoolOptions,
  cancellation: Cancellation,
  after: Clock['after'],
): AsyncIterable<Uint8Array> {
  let source = body[Symbol.asyncIterator]()
  let readBytes = 0
  let isReading = false
  let isSlow = false
  let isOver = false
  let isSpooled = false
  let cancelTimer: () => void
  const whenBelow = (bytesMin: number, intervalMs: number, action: () => void): void => {
    const before = readBytes
    cancelTimer = after(intervalMs, () =>
      readBytes - before >= bytesMin || (isSpooled && isReading)
        ? whenBelow(bytesMin, intervalMs, action)
        : action(),
    )
  }
  const stop = (): void => {
    isOver = true
    cancelTimer()
  }
  const spoolIfSlow = (): void => {
    if (!isSlow || isReading || isSpooled || isOver) return
    isSpooled = true
    const spool = new Spool(source, options, cancellation)
    source = spool
    whenBelow(1, unreadMsMax, () => spool.close())
  }
  whenBelow(fastReader.bytes, fastReader.intervalMs, () => {
    isSlow = true
    spoolIfSlow()
  })
  void ended.then(() => isSpooled || stop())
  const reader: AsyncIterator<Uint8Array> = {
    async next() {
      let result: IteratorResult<Uint8Array> | undefined
      isReading = true
      try {
        return (result = await source.next())
      } finally {
        isReading = false
        if (result === undefined || result.done) stop()
        else readBytes += result.value.length
        spoolIfSlow()
      }
    },
    async return() {
      stop()
      await source.return?.()
      return { done: true, value: undefined }
    },
  }
  return { [Symbol.asyncIterator]: () => reader }
}
