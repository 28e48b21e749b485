// One-way frames between peers, over one long-lived libp2p stream for each direction and protocol.
//
// Opening a stream costs ten times as much as sending a frame, so the first frame opens the stream and later
// frames reuse it. If the stream breaks or is idle for two minutes, the next frame dials again. Delivery is not
// guaranteed: a frame that cannot be sent is counted and dropped, and the protocols above have their own
// timeouts. The queue for each peer is bounded, so a peer that does not read cannot affect the others.

import { multiaddr } from '@multiformats/multiaddr'
import type { Libp2p } from 'libp2p'
import type { Meter } from '../../base/meter.ts'
import { encodeStreamFrame, FrameSplitter } from '../frames.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'

export type Contact = Address & { readonly id: PeerId }

export type PeerStreams = {
  send(to: Contact, frame: Uint8Array): void
  close(): Promise<void>
}

export type PeerStreamsOptions = {
  node: Libp2p
  /** For example `/inxt/queries/1`. */
  protocol: string
  /** The connection authenticates the sender. */
  onFrame: (from: PeerId, frame: Uint8Array) => void
  /** Called for each peer that could not be dialled. */
  onUnreachable?: (peer: PeerId) => void
  meter: Meter
}

type Stream = Awaited<ReturnType<Libp2p['dialProtocol']>>
/** `waiting` holds the frames of a stream that is still being opened. */
type Outbound = { stream: Stream | undefined; waiting: Uint8Array[]; waitingBytes: number }

/** Per peer. */
const queuedBytesMax = 1024 * 1024
const closing = new Error('this peer is closing')

export async function openPeerStreams(options: PeerStreamsOptions): Promise<PeerStreams> {
  const { node, protocol, onFrame, onUnreachable, meter } = options
  const streams = new Map<PeerId, Outbound>()
  const inbound = new Set<Stream>()
  let isClosed = false

  const dial = (to: Contact): Outbound => {
    const outbound: Outbound = { stream: undefined, waiting: [], waitingBytes: 0 }
    const drop = (): void => {
      if (streams.get(to.id) === outbound) streams.delete(to.id)
    }
    streams.set(to.id, outbound)
    const address = multiaddr(`/ip4/${to.host}/tcp/${to.port}/p2p/${to.id}`)
    node.dialProtocol(address, protocol).then(
      stream => {
        if (isClosed) return stream.abort(closing)
        stream.addEventListener('close', drop)
        outbound.stream = stream
        for (const frame of outbound.waiting.splice(0)) write(stream, frame)
        // A stream that closed before the listener was added emits no event.
        if (stream.status !== 'open') drop()
      },
      () => {
        meter.count('overlay.streams.dropped', outbound.waiting.length)
        drop()
        onUnreachable?.(to.id)
      },
    )
    return outbound
  }
  const write = (stream: Stream, frame: Uint8Array): void => {
    const isOpen = stream.status === 'open' && stream.writeStatus === 'writable'
    const hasRoom = stream.writeBufferLength + frame.length <= queuedBytesMax
    try {
      if (isOpen && hasRoom) return void stream.send(encodeStreamFrame(frame))
    } catch (error) {
      // The connection can close shortly before the stream reports it.
      stream.abort(error as Error)
    }
    meter.count('overlay.streams.dropped')
  }
  const split = (stream: Stream, splitter: FrameSplitter, chunk: Uint8Array): Uint8Array[] => {
    try {
      return splitter.push(chunk)
    } catch (error) {
      meter.count('overlay.streams.malformed')
      stream.abort(error as Error)
      return []
    }
  }
  const accept = (stream: Stream, { remotePeer }: { remotePeer: { toString(): string } }): void => {
    const from = remotePeer.toString()
    const splitter = new FrameSplitter()
    inbound.add(stream)
    stream.addEventListener('close', () => inbound.delete(stream))
    stream.addEventListener('message', ({ data }) => {
      for (const frame of split(stream, splitter, data.subarray())) onFrame(from, frame)
    })
  }
  await node.handle(protocol, accept, { maxInboundStreams: 2 })
  return {
    send(to, frame) {
      if (isClosed) return
      meter.count('overlay.streams.sent')
      const outbound = streams.get(to.id) ?? dial(to)
      if (outbound.stream) write(outbound.stream, frame)
      else if (outbound.waitingBytes + frame.length > queuedBytesMax) meter.count('overlay.streams.dropped')
      else {
        outbound.waiting.push(frame)
        outbound.waitingBytes += frame.length
      }
    },
    async close() {
      isClosed = true
      await node.unhandle(protocol)
      for (const { stream } of streams.values()) stream?.abort(closing)
      for (const stream of inbound) stream.abort(closing)
    },
  }
}
