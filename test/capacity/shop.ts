// A site with functions, values, a database and an event stream, and a visitor who remembers what it confirmed.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { beginRequest } from '../harness/visitor.ts'
import { address, domain } from './server.ts'

export const shopFiles = {
  '_functions.json': '{ "databases": { "DB": { "name": "shop" } } }',
  '_worker.js': `const tick = new TextEncoder().encode('data: tick\\n\\n')
const table = 'CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, note TEXT)'
const noteOf = id => id.padEnd(10_000, '.')
async function store({ DB, KV }, id) {
  await DB.batch([DB.prepare(table), DB.prepare('INSERT INTO orders VALUES (?, ?)').bind(id, noteOf(id))])
  await KV.put(id, noteOf(id), { expirationTtl: 86_400 })
}
async function intactOrders({ DB, KV }) {
  const [, { results }] = await DB.batch([DB.prepare(table), DB.prepare('SELECT id FROM orders')])
  const ids = []
  for (const { id } of results) if ((await KV.get(id)) === noteOf(id)) ids.push(id)
  return ids
}
export default {
  async fetch(request, env, ctx) {
    const [, action, id] = new URL(request.url).pathname.split('/')
    if (action === 'order') await store(env, id)
    if (action === 'later') ctx.waitUntil(scheduler.wait(5000).then(() => store(env, id)))
    if (action === 'endless') ctx.waitUntil(scheduler.wait(3_600_000))
    if (action === 'orders') return Response.json(await intactOrders(env))
    if (action !== 'events') return new Response('welcome')
    const pull = stream => (stream.enqueue(tick), scheduler.wait(1000))
    return new Response(new ReadableStream({ pull }), { headers: { 'content-type': 'text/event-stream' } })
  },
}`,
}

export class Shop {
  readonly name: string
  readonly confirmed: string[] = []
  /** Status and reason of each request that failed. */
  readonly refusals: string[] = []
  #stream: IncomingMessage | undefined
  #orders = 0

  constructor(name: string) {
    this.name = name
  }

  get hasStream(): boolean {
    return this.#stream !== undefined
  }

  async openStream(): Promise<void> {
    this.#stream = (await this.#request('/events'))?.on('error', () => {}).resume()
  }

  /** Fails unless the stream has lasted until now. */
  async closeStream(): Promise<void> {
    if (this.#stream === undefined) return
    assert.ok(!this.#stream.destroyed, `the stream of ${this.name} was cut`)
    await once(this.#stream, 'data', { signal: AbortSignal.timeout(60_000) })
    this.#stream.destroy()
    this.#stream = undefined
  }

  /** With `later`, the site stores the order after its response. */
  async order(action: 'order' | 'later' = 'order'): Promise<void> {
    const id = `${this.name}-${this.#orders++}`
    if ((await this.#request(`/${action}/${id}`))?.resume()) this.confirmed.push(id)
  }

  async beginEndlessWork(): Promise<void> {
    assert.ok((await this.#request('/endless'))?.resume(), this.refusals.at(-1) ?? '')
  }

  async lostOrders(): Promise<string[]> {
    const response = await this.#request('/orders')
    assert.ok(response, `${this.name} on a server without other visitors: ${this.refusals.at(-1)}`)
    const stored = new Set(JSON.parse(await text(response)))
    return this.confirmed.filter(id => !stored.has(id))
  }

  async #request(path: string): Promise<IncomingMessage | undefined> {
    const request = beginRequest({ address, path, host: `${this.name}.${domain}` }).end()
    const signal = AbortSignal.timeout(120_000)
    const [response] = (await once(request, 'response', { signal })) as [IncomingMessage]
    if (response.statusCode === 200) return response
    const page = await text(response)
    this.refusals.push(`${response.statusCode} ${/What happened<.dt><dd>([^<]*)/.exec(page)?.[1] ?? page}`)
    return undefined
  }
}
