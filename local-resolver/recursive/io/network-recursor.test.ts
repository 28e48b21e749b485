import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { rcodes, rcodeText, types } from '../../../resolver/wire/codes.ts'
import { reasons } from '../../../resolver/wire/extended-dns-error.ts'
import { isWithin, labelCount, type Name, parseName } from '../../../resolver/wire/name.ts'
import { dataText } from '../../../resolver/wire/presentation.ts'
import { forwardRules } from '../parse-forwarders.ts'
import { NetworkRecursor } from './network-recursor.ts'
import { anchors, answerPacket, resolveInWorld, type TestResolve } from './testing-forwarder.ts'

/** Returns the port of a DNS server on loopback. */
async function serve(
  t: TestContext,
  resolve: TestResolve,
  { address = '127.0.0.1', port = 0, hasSignatures = true, isAuthoritative = false } = {},
): Promise<number> {
  const socket = createSocket('udp4').bind(port, address)
  let isOpen = true
  socket.on('message', async (packet, client) => {
    const answer = await answerPacket(packet, resolve, { hasSignatures, isAuthoritative })
    if (isOpen) socket.send(answer, client.port, client.address)
  })
  await once(socket, 'listening')
  t.after(() => {
    isOpen = false
    socket.close()
  })
  return socket.address().port
}

async function start(t: TestContext, forward: string[], { serverPort = 9, routers = [] as string[] } = {}) {
  const system = {
    signature: async () => 'home',
    read: async () => ({ isConnected: true, servers: routers, domains: [] }),
  }
  const options = { roots: ['127.0.0.1'], serverPort, anchors, negativeAnchors: [], fallbacks: [] }
  const recursor = new NetworkRecursor(
    {
      ...options,
      forwards: forwardRules(forward),
      routerUse: 'always',
      cacheBytesMax: 1 << 20,
      staleMaxS: 3600,
    },
    { system, log: silentLog, onChange() {} },
  )
  t.after(() => recursor.close())
  await recursor.start()
  const resolve = async (text: string, type: number = types.A) =>
    recursor.explain(parseName(text), await recursor.resolve(parseName(text), type, { isRefresh: true }))
  const lookUp = async (text: string, type?: number): Promise<string> => {
    const { rcode, answers, security } = await resolve(text, type)
    return [rcodeText(rcode), ...answers.map(set => dataText(set.data[0]!, set.type)), security].join(' ')
  }
  return { recursor, resolve, lookUp }
}

function withAddress(name: Name, type: number, ...octets: number[]): Awaited<ReturnType<TestResolve>> {
  const data = [{ kind: 'address', bytes: Uint8Array.from(octets) } as const]
  const answers = type === types.A ? [{ name, type, ttlS: 60, data, signatures: [] }] : []
  return { rcode: rcodes.NOERROR, answers, authorities: [] }
}

test('a name that a forwarder filters is not looked up elsewhere, nor served from the cache', async t => {
  let isFiltering = false
  const filter: TestResolve = async (name, type) => {
    const isBlocked = (domain: string): boolean => isFiltering && isWithin(name, parseName(domain))
    const isUnknownDomain = labelCount(name) === 1 && name !== parseName('test')
    if (isUnknownDomain || isBlocked('www.signed.test') || isBlocked('plain.test'))
      return { rcode: rcodes.NXDOMAIN, answers: [], authorities: [] }
    if (isBlocked('www.third.test')) return withAddress(name, type, 0, 0, 0, 0)
    return isBlocked('leaf.empty.signed.test')
      ? withAddress(name, type, 6, 6, 6, 6)
      : resolveInWorld(name, type)
  }
  const [filtering, serverPort] = [await serve(t, filter), await serve(t, resolveInWorld)]
  const { recursor, resolve, lookUp } = await start(t, [`127.0.0.1#${filtering}`], {
    serverPort,
    routers: ['127.0.0.1'],
  })
  assert.equal(await lookUp('www.signed.test'), 'NOERROR 192.0.2.80 secure')
  isFiltering = true
  await eventually('the first answer is stored', () => recursor.store.usage().entries > 0)
  assert.equal(await lookUp('www.signed.test'), 'NXDOMAIN insecure')
  assert.equal(await lookUp('www.plain.test'), 'NXDOMAIN insecure')
  assert.equal(await lookUp('www.third.test'), 'NOERROR 0.0.0.0 insecure')
  assert.equal((await resolve('www.third.test', types.AAAA)).reason?.code, reasons.filtered)
  assert.equal(await lookUp('leaf.empty.signed.test'), 'SERVFAIL bogus', 'another address could be forged')
  assert.equal(await lookUp('_25._tcp.www.signed.test', types.TLSA), 'SERVFAIL bogus')
  assert.deepEqual(
    (await recursor.testForwarders()).map(({ problem }) => problem),
    [null],
  )
  assert.equal(recursor.status().route.kind, 'forwarder')
})

test('a forwarder with a host name works although the router forwards to this resolver', async t => {
  const port = await serve(t, resolveInWorld)
  const root: TestResolve = async (name, type) => withAddress(name, type, 127, 0, 0, 1)
  const serverPort = await serve(t, root, { isAuthoritative: true })
  const { recursor, lookUp } = await start(t, [`dns.example:${port}`], { serverPort, routers: ['127.0.0.2'] })
  await serve(t, (name, type) => recursor.resolve(name, type), { address: '127.0.0.2', port: serverPort })
  assert.equal(await lookUp('www.signed.test'), 'NOERROR 192.0.2.80 secure')
  const servers = recursor.lastServers(12).map(({ server }) => server)
  assert.ok(servers.includes(`dns.example:${port}`) && !servers.includes('127.0.0.1'), `${servers}`)
})

test('a forwarder that fails is named with the reason, and without its key', async t => {
  const { recursor, resolve } = await start(t, ['https://127.0.0.1:1/abcdef'])
  const problem = 'the forwarder https://127.0.0.1:1/… refuses the connection'
  await eventually('the probe has ended', () => recursor.status().problem === problem)
  assert.equal((await resolve('www.signed.test')).reason?.text, problem)
  assert.equal(recursor.status().forwarders[0]!.problem, 'refuses the connection')
})

test('other forwarders are tested without being used', async t => {
  const port = await serve(t, resolveInWorld)
  const { recursor } = await start(t, [`127.0.0.1:${port}`])
  const refusing: TestResolve = async () => ({ rcode: rcodes.REFUSED, answers: [], authorities: [] })
  const rows = {
    [`127.0.0.1#${port}`]: null,
    [`127.0.0.1:${await serve(t, resolveInWorld, { hasSignatures: false })}`]:
      'does not forward DNSSEC records',
    [`127.0.0.1:${await serve(t, (name, type) => recursor.resolve(name, type))}`]:
      'sends the queries back to this resolver',
    [`127.0.0.1:${await serve(t, refusing)}`]: 'answers REFUSED',
    [`lan=127.0.0.1:${await serve(t, resolveInWorld, { hasSignatures: false })}`]: null,
    'lan=tcp://127.0.0.1:1': 'refuses the connection',
  }
  const reports = await recursor.testForwarders(forwardRules(Object.keys(rows)))
  assert.deepEqual(
    reports.map(({ problem }) => problem),
    Object.values(rows),
  )
  assert.equal(recursor.status().forwarders.length, 1)
})

test('a log-in ends in another network with the same DNS address', { timeout: 30_000 }, async t => {
  const silent = createSocket('udp4').bind(0, '127.0.0.1')
  await once(silent, 'listening')
  t.after(() => silent.close())
  const servers = ['127.0.0.1']
  let signature = 'hotel'
  const moved = Promise.withResolvers<void>()
  const system = {
    signature: async () => signature,
    read: async () => ({ isConnected: true, servers, domains: [] }),
  }
  const recursor = new NetworkRecursor(
    {
      roots: servers,
      serverPort: silent.address().port,
      forwards: [],
      fallbacks: [],
      routerUse: 'never',
      anchors: [],
      negativeAnchors: [],
      cacheBytesMax: 0,
      staleMaxS: 0,
    },
    { system, log: silentLog, onChange: () => signature === 'train' && moved.resolve() },
  )
  t.after(() => recursor.close())
  await recursor.start()
  assert.notEqual(recursor.logIn(10), null)
  signature = 'train'
  await moved.promise
  assert.equal(recursor.status().logIn, null)
})
