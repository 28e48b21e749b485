// The connection to the Redis server of this edge (local-redis-process.ts). It is opened again when the server
// restarts.

import { createClient, ErrorReply, RESP_TYPES } from '@redis/client'
import { Fault } from '../../../base/fault.ts'

export interface LocalRedisClient {
  /** Texts are returned as bytes. Faults store/full, and net/unreachable while the server does not answer. */
  send<Reply>(words: readonly (string | Uint8Array)[]): Promise<Reply>
  close(): void
}

const reconnectMs = 50
/** The first connection may take this long, because the server reads its file first. */
const startMsMax = 30_000
/** A server that does not answer for this time counts as gone. */
const silentMs = 3000

/** Fault net/unreachable if the server does not start. */
export async function connectLocalRedis(socket: string): Promise<LocalRedisClient> {
  const endAt = performance.now() + startMsMax
  let hasStarted = false
  const client = createClient({
    socket: {
      path: socket,
      socketTimeout: silentMs,
      reconnectStrategy: () =>
        hasStarted || performance.now() < endAt ? reconnectMs : new Error('it does not start'),
    },
    pingInterval: silentMs / 3,
    disableOfflineQueue: true,
    commandOptions: { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } },
  })
  // Each command reports its own failure.
  client.on('error', () => {})
  await client.connect().catch(cause => {
    throw new Fault('net/unreachable', `the store at ${socket} does not start`, { cause })
  })
  hasStarted = true
  return {
    async send<Reply>(words: readonly (string | Uint8Array)[]) {
      const bytes = words.map(word => (typeof word === 'string' ? word : Buffer.from(word)))
      return (await client.sendCommand(bytes).catch(fail)) as Reply
    },
    close: () => client.destroy(),
  }
}

function fail(cause: Error): never {
  const { message } = cause
  if (message.startsWith('OOM')) throw new Fault('store/full', 'the store of this edge is full', { cause })
  // It reads its file, runs a long script, or cannot write to its disk.
  if (cause instanceof ErrorReply && !/^(LOADING|BUSY|MISCONF)/.test(message)) throw cause
  throw new Fault('net/unreachable', `the store of this edge does not answer: ${message}`, { cause })
}
