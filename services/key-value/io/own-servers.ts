// Sites whose store is a Valkey or Redis of the operator (`redis.serversFile`). The edge checks passwords and passes
// commands on. Replication and failover are the job of that server.

import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { parse, recordOf } from '../../../base/schema.ts'
import type { KeyRequest, KeyResult } from '../leader/store-messages.ts'
import { bytesOf } from '../redis-protocol.ts'
import type { EngineClient } from './engine-keys.ts'

const isAddress = (text: string): boolean => /^rediss?:\/\/[^/?#]+\/?$/.test(text) && URL.canParse(text)
const serversFile = recordOf(
  v.string(),
  v.pipe(
    v.string(),
    v.check(isAddress, 'must be redis://USER:PASSWORD@HOST:PORT or rediss://…, without a database'),
  ),
)
const answerMs = 5000

/** Returns the servers by the names of their sites. Faults: config/unreadable, config/invalid. */
export async function readOwnServers(path: string): Promise<Map<string, OwnServer>> {
  const json = path === '' ? {} : await readJson(path)
  if (json === undefined) throw new Fault('config/unreadable', `redis.serversFile: there is no file ${path}`)
  const urls = Object.entries(parse(serversFile, json, 'config/invalid', path))
  return new Map(urls.map(([site, url]) => [site, new OwnServer(new URL(url))]))
}

export class OwnServer {
  readonly #url: URL
  #client: Promise<EngineClient> | undefined

  constructor(url: URL) {
    this.#url = url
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
    const { protocol, hostname, port, username, password } = this.#url
    const host = hostname.replace(/^\[|\]$/g, '')
    const at = { host, port: Number(port || 6379), noDelay: true }
    const socket =
      protocol === 'rediss:' ? connectTls({ ...at, ...(!isIP(host) && { servername: host }) }) : connect(at)
    const login = [username || 'default', password].map(decodeURIComponent)
    socket.write(bytesOf(username + password === '' ? ['PING'] : ['AUTH', ...login]))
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
      socket.on('error', () => {}).once('close', () => fail('cannot be reached'))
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
    if (!isOpen && before === this.#client) this.#client = connectUnsharded(this.#url)
    return this.#client!
  }
}

/** A node of a sharded cluster would redirect clients to addresses at which their password is not valid. */
async function connectUnsharded(url: URL): Promise<EngineClient> {
  const { connectEngine } = await import('./engine-keys.ts')
  const client = await connectEngine(url.href)
  const timer = setTimeout(client.close, answerMs)
  const facts = await client.send<unknown[]>(['HELLO']).catch(withoutFault)
  clearTimeout(timer)
  if (!facts?.map(String).includes('cluster')) return client
  client.close()
  throw new Fault('net/unreachable', 'redis.serversFile names a sharded cluster, which an edge cannot use')
}
