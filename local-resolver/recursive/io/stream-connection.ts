// DNS over one TCP or TLS connection, with many queries at once (RFC 7766 §6.2.1).

import type { Socket } from 'node:net'
import { queryPacket, replyTo } from '../../../resolver/delegation/io/query-packet.ts'
import { tcpForm } from '../../../resolver/delegation/known-server.ts'
import type { Message } from '../../../resolver/wire/message.ts'
import { createFramer, frame } from '../../../resolver/wire/stream-frame.ts'
import { idleMs, queryOptions } from '../query-forwarders.ts'
import type { Connection } from './forwarder-connection.ts'

interface Waiting extends PromiseWithResolvers<Message> {
  readonly query: Uint8Array
}

export function streamConnection(socket: Socket): Connection {
  const waiting = new Map<number, Waiting>()
  const framer = createFramer()
  let isRetired = false
  const closeIfRetired = (): void => {
    if (isRetired && waiting.size === 0) socket.destroy()
  }
  socket.setTimeout(idleMs, () => socket.destroy())
  socket.on('close', () => {
    for (const { reject } of waiting.values()) reject(socket.errored ?? new Error('the connection is closed'))
  })
  socket.on('data', (chunk: Buffer) => {
    framer.push(chunk)
    for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) {
      const found = bytes.length < 2 ? undefined : waiting.get((bytes[0]! << 8) | bytes[1]!)
      const answer = found && replyTo(found.query, bytes, false)
      if (typeof answer === 'object') found!.resolve(answer)
    }
  })
  return {
    get isUsable() {
      return socket.writable
    },
    async ask(name, type, signal) {
      if (socket.destroyed) throw new Error('the connection is closed')
      let query = queryPacket(name, type, queryOptions, tcpForm)
      while (waiting.has(query.readUInt16BE(0))) query = queryPacket(name, type, queryOptions, tcpForm)
      const id = query.readUInt16BE(0)
      const answer = Promise.withResolvers<Message>()
      signal.addEventListener('abort', answer.reject)
      waiting.set(id, { ...answer, query })
      socket.write(frame(query))
      try {
        return await answer.promise
      } finally {
        signal.removeEventListener('abort', answer.reject)
        waiting.delete(id)
        closeIfRetired()
      }
    },
    retire() {
      isRetired = true
      closeIfRetired()
    },
  }
}
