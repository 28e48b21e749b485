// Yamux with fewer window updates (https://github.com/hashicorp/yamux/blob/master/spec.md).
//
// The library answers every data frame with an update, which doubles the packets of small messages. A filter between
// the muxer and its connection adds the updates of a stream up, and sends their sum when it is worth a packet.

import type { MessageStream, Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { AbstractMessageStream } from '@libp2p/utils'
import { type YamuxMuxerInit, yamux } from '@libp2p/yamux'
import { channelProtocol } from './stream-opening.ts'

const headerBytes = 12
/** First word of a header: version 0, type 1, no flags. The stream ID and the credit follow. */
const plainWindowUpdate = 0x00_01_0000
/** Half of the initial window, as in the Go implementation, so a sender always has the other half. */
const creditBytesMin = 128 * 1024

export function quietYamux(options: YamuxMuxerInit): () => StreamMuxerFactory {
  const factory = yamux(options)()
  return () => ({ ...factory, createStreamMuxer: connection => createMuxer(factory, connection) })
}

function createMuxer(factory: StreamMuxerFactory, connection: MessageStream): StreamMuxer {
  const withheldBytes = new WeakMap<Stream, number>()
  const send: MessageStream['send'] = frame => {
    if (frame.byteLength !== headerBytes) return connection.send(frame)
    // The library updates a new stream in a microtask, where a closed connection would crash the edge.
    if ((connection as AbstractMessageStream).writeStatus !== 'writable') return false
    const header = Buffer.from(frame.subarray())
    const id = `${header.readUInt32BE(4)}`
    const stream = header.readUInt32BE(0) === plainWindowUpdate && muxer.streams.find(one => one.id === id)
    if (!stream) return connection.send(frame)
    const credit = (withheldBytes.get(stream) ?? 0) + header.readUInt32BE(8)
    const isDue = credit >= creditBytesMin
    withheldBytes.set(stream, isDue ? 0 : credit)
    header.writeUInt32BE(credit, 8)
    return !isDue || connection.send(header)
  }
  const muxer = factory.createStreamMuxer(viewOf(connection, 'send', send))
  return viewOf(muxer, 'createStream', async options => {
    const stream = await muxer.createStream(options)
    // libp2p does not negotiate for a stream whose muxer has named the protocol. See stream-opening.ts.
    if (options?.protocol === channelProtocol) stream.protocol = channelProtocol
    return stream
  })
}

/** Returns a view of `target` in which one member differs. The target does not change. */
function viewOf<T extends object, Name extends keyof T>(target: T, ownName: Name, own: T[Name]): T {
  return new Proxy(target, {
    get(_, name) {
      if (name === ownName) return own
      const member = target[name as keyof T]
      return typeof member === 'function' && name !== 'log' ? member.bind(target) : member
    },
  })
}
