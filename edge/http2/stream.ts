// One stream of an HTTP/2 connection: its two flow control windows, its two ends, and its announced length (RFC 9113
// §5.1, §6.9).

import { FlowWindow } from './flow-control.ts'
import { codes } from './frames.ts'

export interface Stream {
  readonly id: number
  sendWindow: number
  readonly receiveWindow: FlowWindow
  remoteEnded: boolean
  localEnded: boolean
  /** The value of Content-Length. */
  readonly announcedBytes: number | undefined
  receivedBytes: number
  /** Bytes that arrived after the complete response. */
  discardedBytes: number
  /** When the response was found complete while the client was still sending. */
  endedAt: number | undefined
}

export function createStream(
  id: number,
  windows: { send: number; receive: number },
  announcedBytes: number | undefined,
): Stream {
  const receiveWindow = new FlowWindow(windows.receive)
  return {
    id,
    sendWindow: windows.send,
    receiveWindow,
    remoteEnded: false,
    localEnded: false,
    announcedBytes,
    receivedBytes: 0,
    discardedBytes: 0,
    endedAt: undefined,
  }
}

/** Counts DATA on an open stream. Returns an error code if it is not allowed (§6.9.1, §8.1.1). */
export function takeData(
  stream: Stream,
  bytes: Uint8Array,
  flowBytes: number,
  ends: boolean,
): number | undefined {
  if (!stream.receiveWindow.take(flowBytes)) return codes.flowControlError
  stream.receivedBytes += bytes.length
  const { announcedBytes, receivedBytes } = stream
  return announcedBytes !== undefined &&
    (ends ? receivedBytes !== announcedBytes : receivedBytes > announcedBytes)
    ? codes.protocolError
    : undefined
}

/** `dropped`: this side reset the stream, which the client may not know yet. */
export type StreamEnd = 'ended' | 'reset' | 'dropped'

const endsMax = 256

/** How the latest streams ended. Older ones count as closed (§5.1). Each stream adds to this ring, and few ask. */
export class EndedStreams {
  readonly #ids: number[] = []
  readonly #ends: StreamEnd[] = []
  #count = 0

  get(id: number): StreamEnd | undefined {
    for (let n = this.#count - 1; n >= 0 && n >= this.#count - endsMax; n--)
      if (this.#ids[n % endsMax] === id) return this.#ends[n % endsMax]
    return undefined
  }

  add(id: number, how: StreamEnd): void {
    const at = this.#count++ % endsMax
    this.#ids[at] = id
    this.#ends[at] = how
  }
}
