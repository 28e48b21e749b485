// Sites whose store is a Valkey or Redis of the operator (`redis.serversFile`). The edge checks passwords and passes
// commands on. Replication and failover are the job of that server.

import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import type { EngineClient } from '../../../../services/key-value/io/engine-client.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import { bytesOf } from '../redis-protocol.ts'
import { readServersFile, type ServerAddress } from './servers-file.ts'

const answerMs = 5000

/** Returns the servers by the names of their sites. Faults: config/unreadable, config/invalid. */
export async function readOwnServers(file: string): Promise<Map<string, OwnServer>> {
  if (file === '') return new Map()
  const { servers } = await readServersFile(file)
  return new Map([...servers].map(([site, address]) => [site, new OwnServer(address)]))
}

export class OwnServer {
  readonly #given: ServerAddress | undefined
  #client: Promise<EngineClient> | undefined

  /** Without an address, every use fails. The built-in store must not step in, because it lacks the site's data. */
  constructor(address: ServerAddress | undefined) {
    this.#given = address
  }

  get #address(): ServerAddress {
    if (this.#given !== undefined) return this.#given
    throw new Fault('net/unreachable', "this site's entry in redis.serversFile of the edge is invalid")
  }

  /** Returns a paused connection that has sent the operator's password. Fault net/unreachable. */
  async connect(): Promise<Socket> {
    const socket = await this.#logIn()
    await this.#open().catch(error => {
      socket.destroy()
      throw error
    })
    return socket
  }

  #logIn(): Promise<Socket> {
    const { url, login } = this.#address
    const { protocol, hostname, port } = url
    const host = hostname.replace(/^\[|\]$/g, '')
    const at = { host, port: Number(port || 6379), noDelay: true }
    const socket =
      protocol === 'rediss:' ? connectTls({ ...at, ...(!isIP(host) && { servername: host }) }) : connect(at)
    // The event `close` follows every error.
    socket.on('error', () => {})
    socket.write(bytesOf(login === undefined ? ['PING'] : ['AUTH', ...login]))
    return new Promise((resolve, reject) => {
      let reply = ''
      const fail = (what: string): void => {
        socket.destroy()
        reject(new Fault('net/unreachable', `the operator's server for this site ${what}`))
      }
      const read = (chunk: Buffer): void => {
        reply += chunk
        if (reply.startsWith('+') && reply.endsWith('\n'))
          resolve(socket.pause().off('data', read).setTimeout(0))
        else if (!reply.startsWith('+')) fail('refuses the password of the edge')
      }
      socket.on('data', read).setTimeout(answerMs, () => fail('does not answer'))
      socket.once('close', () => fail('cannot be reached'))
    })
  }

  /** Faults: store/full, net/unreachable. */
  async run(request: KeyRequest): Promise<KeyResult> {
    const { runInEngine } = await import('./engine-keys.ts')
    const client = await this.#open()
    const timer = setTimeout(client.close, answerMs)
    return runInEngine(client, request).finally(() => clearTimeout(timer))
  }

  async close(): Promise<void> {
    ;(await this.#client?.catch(() => undefined))?.close()
  }

  async #open(): Promise<EngineClient> {
    const before = this.#client
    const isOpen = (await before?.catch(() => undefined))?.isOpen
    if (!isOpen && before === this.#client) this.#client = connectUnsharded(this.#address.url)
    return this.#client!
  }
}

/** A node of a sharded cluster would redirect clients to addresses at which their password is not valid. */
async function connectUnsharded(url: URL): Promise<EngineClient> {
  const { connectEngine } = await import('../../../../services/key-value/io/engine-client.ts')
  const client = await connectEngine(url.href)
  const timer = setTimeout(client.close, answerMs)
  const facts = await client.send<unknown[]>(['HELLO']).catch(withoutFault)
  clearTimeout(timer)
  if (!facts?.map(String).includes('cluster')) return client
  client.close()
  throw new Fault('net/unreachable', 'redis.serversFile names a sharded cluster, which an edge cannot use')
}
