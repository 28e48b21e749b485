import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { noBody, noTrailers } from '../semantics/body.ts'
import { fieldValue } from '../semantics/message.ts'
import { OriginFailover } from './origin-failover.ts'
import type { Origin } from './origin-messages.ts'
import { allocateOriginMemory, OriginState } from './origin-state.ts'

/** Simulates servers that are down, or answer pages and health checks with a given status. */
function bench(settings: { healthPath?: string; balance?: boolean | 'address' } = {}, names = ['a', 'b']) {
  const states: Record<string, 'down' | { page: number; check?: number }> = Object.fromEntries(
    names.map(name => [name, { page: 200 }]),
  )
  const checks: string[] = []
  const visited: string[] = []
  const origins = Object.keys(states).map(
    (name): Origin => ({
      name,
      async request({ method, path, fields, client }) {
        if (client === '') checks.push(`${name} ${method} ${path} ${fieldValue(fields, 'host')}`)
        else visited.push(name)
        const state = states[name]!
        if (state === 'down') return { failure: 'down', what: '' }
        const status = client === '' ? (state.check ?? 200) : state.page
        return { status, fields: [], body: noBody, trailers: noTrailers, ended: Promise.resolve() }
      },
    }),
  )
  let now = 1e6
  const timers = new Set<{ at: number; action: () => void }>()
  const after = (ms: number, action: () => void) => {
    const timer = { at: now + ms, action }
    timers.add(timer)
    return () => void timers.delete(timer)
  }
  const clock = { now: () => now, after }
  const { health } = new OriginState(allocateOriginMemory(1 << 20), clock).of('shop', 'a')
  const options = { ...clock, health, meter: createMeter() }
  const { balance = false, healthPath: path } = settings
  const check = path ? ({ protocol: 'http', path, intervalS: 5, timeoutS: 5 } as const) : undefined
  const open = () => new OriginFailover(origins, { balance, health: check }, options)
  const threads = [open(), open()]
  const pass = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      now += 1000
      for (const timer of [...timers]) if (timer.at <= now && timers.delete(timer)) timer.action()
      await new Promise(resolve => setImmediate(resolve))
    }
  }
  /** Returns the servers that the request tried. */
  const send = async (method = 'GET', thread = 0, client = 'x'): Promise<string> => {
    const { signal } = new AbortController()
    const fields = [['Host', 'shop']] as const
    await threads[thread]!.request({
      method,
      path: '/',
      fields,
      body: undefined,
      upgrade: undefined,
      client,
      signal,
    })
    return visited.splice(0).join(' ')
  }
  return { states, checks, timers, pass, send }
}

test('visitors try a dead server once, and it is used again a second after it is back', async () => {
  const { states, checks, pass, send } = bench()
  assert.equal(await send(), 'a')
  states['a'] = 'down'
  assert.equal(await send('POST'), 'a b')
  await pass(35)
  assert.equal(await send(), 'b')
  states['a'] = { page: 200 }
  await pass(1)
  assert.equal(await send(), 'a')
  assert.deepEqual(new Set(checks), new Set(['a HEAD / shop']))
})

test('only a repeatable request goes to the next server after an error', async () => {
  const { states, send } = bench()
  states['a'] = { page: 503 }
  assert.deepEqual([await send(), await send('POST')], ['a b', 'a'])
})

test('a failed check takes a server out, and checks end without visitors', async () => {
  const { states, timers, pass, send } = bench({ healthPath: '/health', balance: true })
  assert.deepEqual([await send(), await send(), await send()], ['a', 'b', 'a'])
  states['a'] = { page: 200, check: 503 }
  await pass(5)
  assert.deepEqual([await send(), await send()], ['b', 'b'])
  states['b'] = 'down'
  assert.equal(await send(), 'b a')
  await pass(301)
  assert.equal(timers.size, 0)
})

test('threads share the health of servers, and do not multiply the checks', async () => {
  const { states, checks, send, pass } = bench()
  states.a = 'down'
  assert.deepEqual([await send('GET', 0), await send('GET', 1)], ['a b', 'b'])
  checks.length = 0
  await pass(5)
  assert.equal(checks.length, 5)
  states.a = { page: 200 }
  await pass(1)
  assert.deepEqual([await send('GET', 0), await send('GET', 1)], ['a', 'a'])
})

test('by address, edges and threads agree, and only the clients of a failed server move', async () => {
  const clients = Array.from({ length: 300 }, (_, i) => `198.51.${i >> 8}.${i & 255}`)
  const serversAt = async ({ send }: ReturnType<typeof bench>, thread: number): Promise<string[]> => {
    const servers = []
    for (const client of clients) servers.push((await send('POST', thread, client)).at(-1)!)
    return servers
  }
  const edge = bench({ balance: 'address' }, ['a', 'b', 'c'])
  const usual = await serversAt(edge, 0)
  for (const name of 'abc') assert.ok(usual.filter(one => one === name).length > 70, name)
  assert.deepEqual(await serversAt(bench({ balance: 'address' }, ['c', 'a', 'b']), 1), usual)
  edge.states['b'] = 'down'
  const during = await serversAt(edge, 1)
  const moves = new Set(usual.map((server, i) => server + during[i]))
  assert.deepEqual(moves, new Set(['aa', 'ba', 'bc', 'cc']))
  edge.states['b'] = { page: 200 }
  await edge.pass(1)
  assert.deepEqual(await serversAt(edge, 0), usual)
  const ofNetwork = new Set<string>()
  for (let i = 1; i < 20; i++) ofNetwork.add(await edge.send('GET', 0, `2001:db8:0:${i}::${i}`))
  assert.equal(ofNetwork.size, 1)
})
