// A connection to a Valkey or Redis server.

import { createClient, RESP_TYPES } from '@redis/client'
import { Fault } from '../../../base/fault.ts'

export interface EngineClient {
  /** Texts are returned as bytes. Faults: store/full, net/unreachable. */
  send<Reply>(args: readonly (string | Uint8Array)[]): Promise<Reply>
  readonly isOpen: boolean
  close(): void
}

/** `where` is a URL, or the path of a socket. Fault net/unreachable. */
export async function connectEngine(where: string): Promise<EngineClient> {
  const client = createClient({
    ...(where.startsWith('/')
      ? { socket: { path: where, tls: false, reconnectStrategy: false } }
      : { url: where, socket: { reconnectStrategy: false } }),
    RESP: 2,
    disableClientInfo: true,
    commandOptions: { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer }, timeout: undefined as never },
  })
  // Each command reports its own failure.
  await client
    .on('error', () => {})
    .connect()
    .catch(fail)
  return {
    send: async <Reply>(args: readonly (string | Uint8Array)[]) =>
      (await client
        .sendCommand(
          args.map(arg =>
            typeof arg === 'string' ? arg : Buffer.from(arg.buffer, arg.byteOffset, arg.length),
          ),
        )
        .catch(fail)) as Reply,
    get isOpen() {
      return client.isReady
    },
    close: () => void (client.isOpen && client.destroy()),
  }
}

function fail(cause: Error): never {
  if (/^OOM/.test(cause.message)) throw new Fault('store/full', 'the store of the site is full', { cause })
  throw new Fault('net/unreachable', `the engine of the store fails: ${cause.message}`, { cause })
}
