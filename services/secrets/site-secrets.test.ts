import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { parseSecret, type SiteSecret, secretText } from '../../registry-contract/signed/site-secret.ts'
import { answerFrom, type Question } from '../key-value/edge-messages.ts'
import { openSqliteStore } from '../key-value/io/sqlite-store.ts'
import { mayHandOver } from '../key-value/key-value.ts'
import { ReplicatedValues } from '../key-value/replicated-values.ts'
import { pollMs, SecretWatch } from '../key-value/secret-watch.ts'
import { spaceOf } from '../key-value/value-spaces.ts'
import type { ValueStore } from '../key-value/value-store.ts'
import { TestNetwork } from '../testing-host.ts'
import {
  createSecretCheck,
  createSiteSecrets,
  keepSecretsCurrent,
  type SiteSecrets,
  withSecrets,
} from './site-secrets.ts'

const [owner, stranger] = [1, 2].map(i => new Wallet(`0x${`${i}`.repeat(64)}`)) as [Wallet, Wallet]

function signed(
  value: string | null,
  at: number,
  { key = 'KEY', by = owner, name = 'mysite' } = {},
): SiteSecret {
  const secret = { key, value, at }
  return { ...secret, signature: by.signMessageSync(secretText(name, secret)) }
}

const checkFor = (ownerOf: () => string | undefined) =>
  createSecretCheck({ ownerOf, hasEverActed: key => key === ownerOf() }, '1:0xaa')

async function network(names: readonly string[], isSigned?: ReturnType<typeof createSecretCheck>) {
  const state = {
    now: 1e12,
    owner: owner.address.toLowerCase() as string | undefined,
    live: [...names],
    silent: [] as string[],
    unwelcome: '',
    refusing: [] as string[],
    /** Edge that does not know yet that the signer of removals has the right. */
    lagging: '',
    asked: [] as Question['kind'][],
  }
  const now = (): number => state.now
  isSigned ??= checkFor(() => state.owner)
  const checkAt = (self: string) => (label: string, secret: SiteSecret) =>
    self === state.lagging && secret.value === null ? false : isSigned(label, secret)
  const flip = (bytes: Uint8Array, by: number): Uint8Array => bytes.map(byte => byte ^ by)
  const stores = new Map<string, { disk: ValueStore; store: ValueStore; watch: SecretWatch }>()
  const askForChanges = async (peer: string, { kind }: Question) => {
    state.asked.push(kind)
    if (state.silent.includes(peer)) throw new Fault('net/unreachable', peer)
    if (state.refusing.includes(peer))
      throw new Fault('net/unreachable', peer, { cause: new Fault('bytes/malformed', kind) })
    return { counters: [...stores.get(peer)!.watch.counters] }
  }
  for (const [i, name] of names.entries()) {
    const limits = { path: ':memory:', bytesMax: 1e7, siteBytesMax: 1e6, onBroken() {} }
    const disk = await openSqliteStore({ ...limits, now })
    // Each edge has another key.
    const seal = (bytes: Uint8Array) => flip(bytes, i + 1)
    const watch = new SecretWatch(name, askForChanges, now, i)
    stores.set(name, {
      disk,
      watch,
      store: watch.counting(withSecrets(disk, { seal, open: seal }, checkAt(name))),
    })
  }
  const edges = names.map(self => {
    const values = new ReplicatedValues({
      self,
      now,
      store: stores.get(self)!.store,
      edgesOf: () => state.live,
      async ask(peer, question) {
        state.asked.push(question.kind)
        const isServing = state.live.includes(self) || mayHandOver(question.site, question.kind)
        if (!state.live.includes(peer) || state.silent.includes(peer))
          throw new Fault('net/unreachable', peer)
        const isRefused = !isServing || (state.unwelcome === self && question.kind === 'get')
        if (isRefused) throw new Fault('net/unreachable', peer, { cause: new Fault('access/denied', self) })
        return answerFrom(stores.get(peer)!.store, question)
      },
    })
    return {
      values,
      secrets: createSiteSecrets(values, stores.get(self)!.watch, checkAt(self), now, {
        keyOf: label => label,
        ownerOf: () => state.owner,
      }),
      ...stores.get(self)!,
    }
  })
  /** Lets `spanMs` pass, while one edge does its periodic work. */
  const idle = async ({ secrets }: { secrets: SiteSecrets }, spanMs: number): Promise<void> => {
    for (let passedMs = 0; passedMs < spanMs; passedMs += pollMs) {
      state.now += pollMs
      await secrets.poll()
      await secrets.readChanged()
    }
  }
  return { state, edges, idle }
}

const site = spaceOf('mysite', 'secrets')

test('every edge reads a secret, also one that is admitted later, and no disk shows it', async () => {
  const { state, edges } = await network(['a', 'b', 'c', 'd'])
  state.live = ['a', 'b']
  assert.deepEqual((await edges[0]!.secrets.of('mysite')).values, {})
  await edges[0]!.secrets.set('mysite', signed('hidden', state.now))
  assert.deepEqual((await edges[1]!.secrets.of('mysite')).values, { KEY: 'hidden' })
  assert.deepEqual(await edges[1]!.secrets.list('mysite'), [{ key: 'KEY', at: state.now, by: state.owner }])
  for (const { disk } of edges.slice(0, 2))
    assert(!Buffer.from((await disk.get(site, 'all'))!.value!).includes('hidden'))
  // The owner admits others, and none of those that store it.
  state.live = ['c', 'd']
  state.now += 60_000
  assert(await edges[1]!.values.copyToNewReplicas())
  for (const { secrets } of edges.slice(2))
    assert.deepEqual((await secrets.of('mysite')).values, { KEY: 'hidden' })
  state.live = []
  state.now += 60_000
  assert.deepEqual((await edges[2]!.secrets.of('mysite')).values, { KEY: 'hidden' }, 'the last known one')
  await assert.rejects(async () => edges[0]!.secrets.of('other'), { code: 'function/unavailable' })
})

test('only the owner changes a secret, and an old value never comes back', async () => {
  const { state, edges } = await network(['a', 'b'])
  const [{ secrets, store }] = edges as [(typeof edges)[0]]
  const { now } = state
  const [first, second] = [signed('first', now), signed('second', now + 1)]
  await secrets.set('mysite', first)
  await secrets.set('mysite', second)
  await secrets.set('mysite', second)
  const refusedOnes: readonly unknown[] = [
    first,
    signed('x', now + 2, { by: stranger }),
    signed('x', now + 2, { name: 'other' }),
    signed('x', now + 400_000),
    { ...second, at: now + 2 },
    { ...second, value: 'x' },
    {},
    null,
    signed('x'.repeat(9000), now + 2),
    signed('x', now + 2, { key: 'no name' }),
  ]
  for (const one of refusedOnes) await assert.rejects(secrets.set('mysite', one), { code: 'secret/refused' })
  // Another edge that is admitted states a higher version.
  for (const all of [[first], [], [signed('x', now + 3, { by: stranger })]]) {
    const version = (await store.get(site, 'all'))!.version + 1
    await store.put(site, 'all', {
      version,
      value: utf8(JSON.stringify(all)),
      metadata: undefined,
      expiresAt: 1,
    })
    state.now += 20_000
    assert.deepEqual((await secrets.of('mysite')).values, { KEY: 'second' })
  }
  await secrets.set('mysite', signed(null, state.now))
  assert.deepEqual(await secrets.list('mysite'), [])
})

test('secrets end with the owner of the name, and survive a late renewal', async () => {
  const { state, edges } = await network(['a'])
  const [{ secrets }] = edges as [(typeof edges)[0]]
  await secrets.set('mysite', signed('hidden', state.now))
  const valuesWith = async (name: string | undefined) => {
    state.owner = name
    state.now += 20_000
    return (await secrets.of('mysite')).values
  }
  const isOwner = owner.address.toLowerCase()
  assert.deepEqual(await valuesWith(undefined), {})
  assert.deepEqual(await valuesWith(isOwner), { KEY: 'hidden' })
  assert.deepEqual(await valuesWith(stranger.address.toLowerCase()), {})
  await secrets.set('mysite', signed('new', state.now - 1e6, { by: stranger }))
  assert.deepEqual(await valuesWith(state.owner), { KEY: 'new' })
})

test('a site has at most 64 secrets, and removed ones make room', async () => {
  const { state, edges } = await network(['a'], () => true)
  const [{ secrets }] = edges as [(typeof edges)[0]]
  const set = (i: number, value: string | null, key = `K${i}`) =>
    secrets.set('mysite', { key, value, at: state.now + i, signature: `0x${`${i}`.padStart(130, '0')}` })
  for (let i = 0; i < 64; i++) await set(i, 'x')
  await assert.rejects(set(64, 'x'), /64 secrets/)
  await set(100, null, 'K0')
  await set(65, 'x')
  assert.equal((await secrets.list('mysite')).length, 64)
  await set(101, null, 'K1')
  const replayed = { key: 'K0', value: 'x', at: state.now, signature: `0x${'2'.repeat(130)}` }
  await assert.rejects(secrets.set('mysite', replayed), /changed later/)
})

test('a secret that was signed for another network is refused', () => {
  const isSigned = checkFor(() => owner.address.toLowerCase())
  const secretFor = (network: string): SiteSecret => {
    const secret = { key: 'KEY', value: 'text', at: 1, network }
    return parseSecret({ ...secret, signature: owner.signMessageSync(secretText('mysite', secret)) })!
  }
  const other = secretFor('5:0xaa')
  const rows = [secretFor('1:0xaa'), other, { ...other, network: '1:0xaa' }, { ...other, network: undefined }]
  assert.deepEqual(
    rows.map(secret => isSigned('mysite', secret)),
    [true, false, false, false],
  )
})

test('a secret from a time with wrong clocks can be replaced and removed, and no request can be replayed', async () => {
  const { state, edges } = await network(['a', 'b', 'c'])
  const [first, second] = edges.map(({ secrets }) => secrets) as [SiteSecrets, SiteSecrets]
  const aheadMs = 100 * 86_400_000
  state.now += aheadMs
  const sent = [signed('future', state.now)]
  await first.set('mysite', sent[0])
  assert.deepEqual((await second.of('mysite')).values, { KEY: 'future' })
  state.now -= aheadMs
  for (const value of ['present', null]) {
    const early = signed(value, state.now)
    const refusal = await first.set('mysite', early).catch(error => error)
    const later = signed(value, timeAfter([refusal.details.changedAt], state.now))
    await first.set('mysite', later)
    for (const one of [...sent, early]) await assert.rejects(second.set('mysite', one), /changed later/)
    sent.push(later)
    state.now += 10_000
    assert.deepEqual((await second.of('mysite')).values, value ? { KEY: value } : {})
  }
})

test('an edge that missed a change catches up before it uses a secret, and keeps what it learned', async () => {
  const { state, edges } = await network(['a', 'b'])
  const [a, b] = edges as [(typeof edges)[0], (typeof edges)[0]]
  await a.secrets.set('mysite', signed('old', state.now))
  assert.deepEqual((await b.secrets.of('mysite')).values, { KEY: 'old' })
  state.silent = ['b']
  await a.secrets.set('mysite', signed('new', state.now + 1))
  state.silent = []
  // The other edge does not count it as alive yet.
  state.unwelcome = 'b'
  b.values.edgeReturned('a')
  await assert.rejects(async () => b.secrets.of('mysite'), { code: 'function/unavailable' })
  state.unwelcome = ''
  assert.deepEqual((await b.secrets.of('mysite')).values, { KEY: 'new' })
  assert.match(Buffer.from((await b.store.get(site, 'all'))!.value!).toString(), /"new"/)
})

test('a later secret wins against a copy with a higher version', async () => {
  const { state, edges } = await network(['a', 'b'])
  const stored = (secret: SiteSecret, version: number) =>
    ({ value: utf8(JSON.stringify([secret])), version, metadata: undefined, expiresAt: undefined }) as const
  await edges[0]!.store.put(site, 'all', stored(signed('old', state.now), 9e15))
  await edges[1]!.store.put(site, 'all', stored(signed(null, state.now + 1), 1))
  await edges[1]!.values.copyToNewReplicas()
  state.silent = ['b']
  assert.deepEqual((await edges[0]!.secrets.of('mysite')).values, {})
})

test('a secret that needs two copies is not stored while one edge answers', async () => {
  const { state, edges } = await network(['a', 'b'])
  const [{ secrets }] = edges as [(typeof edges)[0]]
  state.silent = ['b']
  await assert.rejects(secrets.set('mysite', signed('one', state.now), 2), /not stored: it needs 2 edges/)
  assert.deepEqual(await secrets.list('mysite'), [])
  state.silent = []
  await secrets.set('mysite', signed('two', state.now), 2)
  assert.match(Buffer.from((await edges[1]!.store.get(site, 'all'))!.value!).toString(), /"two"/)
})

/** Fails if the request would have to wait. */
function atOnce(secrets: SiteSecrets, label = 'mysite'): object {
  const found = secrets.of(label)
  assert(!(found instanceof Promise), 'the request waits')
  return found.values
}

/** Returns a network whose edges have all used the secret KEY once. */
async function quietNetwork(names: readonly string[]) {
  const { state, edges, idle } = await network(names)
  await edges[0]!.secrets.set('mysite', signed('old', state.now))
  for (const { secrets } of edges) await secrets.of('mysite')
  return { state, edges, idle, a: edges[0]!, b: edges[1]! }
}

test('on a quiet site, no edge waits for secrets, and each learns of a change within ten seconds', async () => {
  const { state, edges, idle } = await quietNetwork(['a', 'b', 'c', 'd', 'e'])
  let values: object = { KEY: 'old' }
  for (const [i, edge] of edges.entries()) {
    await idle(edge, 60_000)
    assert.deepEqual(atOnce(edge.secrets), values)
    await edges.at(i - 1)!.secrets.set('mysite', signed(null, state.now))
    await idle(edge, 10_000)
    assert.deepEqual(atOnce(edge.secrets), {})
    values = { KEY: `${i}` }
    await edge.secrets.set('mysite', signed(`${i}`, state.now))
    assert.deepEqual((await edge.secrets.of('mysite')).values, values, 'at once where it was set')
  }
})

test('idle traffic is one request to each replica, however many sites there are', async () => {
  const { state, idle, b } = await quietNetwork(['a', 'b', 'c'])
  const labels = Array.from({ length: 200 }, (_, i) => `site${i}`)
  for (const label of labels) await b.secrets.of(label)
  for (const mode of ['none', 'silent', 'refusing'] as const) {
    Object.assign(state, { silent: [], [mode]: ['a'] })
    await idle(b, 10_000)
    state.asked = []
    await idle(b, 10 * pollMs)
    assert.deepEqual(state.asked, Array(20).fill('changes'), mode)
    if (mode !== 'refusing') for (const label of labels) assert.deepEqual(atOnce(b.secrets, label), {})
  }
})

test('a dead replica delays no request, and an edge that was cut off learns what it has missed', async () => {
  const { state, idle, a, b } = await quietNetwork(['a', 'b'])
  await idle(b, 10_000)
  state.silent = ['a', 'b']
  await a.secrets.set('mysite', signed(null, state.now))
  for (let i = 0; i < 20; i++) {
    await idle(b, pollMs)
    assert.deepEqual(atOnce(b.secrets), { KEY: 'old' })
  }
  state.silent = []
  await idle(b, 10_000)
  assert.deepEqual(atOnce(b.secrets), {})
  assert.doesNotMatch(Buffer.from((await b.store.get(site, 'all'))!.value!).toString(), /"old"/)
})

test('secrets are read as before if a replica refuses the poll, or if polling has stopped', async () => {
  for (const refusing of [['a'], []]) {
    const { state, idle, a, b } = await quietNetwork(['a', 'b'])
    await idle(b, 20_000)
    assert.deepEqual(atOnce(b.secrets), { KEY: 'old' })
    state.refusing = refusing
    state.silent = ['b']
    await a.secrets.set('mysite', signed(null, state.now))
    state.silent = []
    if (refusing.length > 0) await idle(b, 10_000)
    else state.now += 10_000
    assert.deepEqual((await b.secrets.of('mysite')).values, {})
  }
})

test('a removal counts as soon as the edge knows its signer, though no replica changes', async () => {
  const { state, idle, a, b } = await quietNetwork(['a', 'b'])
  state.silent = ['b']
  await a.secrets.set('mysite', signed(null, state.now + 1))
  state.silent = []
  state.lagging = 'b'
  await idle(b, 20_000)
  assert.deepEqual((await b.secrets.of('mysite')).values, { KEY: 'old' })
  state.lagging = ''
  await idle(b, 10_000)
  assert.deepEqual((await b.secrets.of('mysite')).values, {})
})

test('a read that a live replica did not answer is not relied on', async () => {
  const { state, idle, a, b } = await quietNetwork(['a', 'b'])
  state.silent = ['b']
  await a.secrets.set('mysite', signed(null, state.now + 1))
  await b.secrets.poll()
  state.silent = ['a']
  await b.secrets.readChanged()
  state.silent = []
  await idle(b, 10_000)
  assert.deepEqual((await b.secrets.of('mysite')).values, {})
})

test('a read that the disk of this edge did not answer is not relied on', async t => {
  const { state, edges, idle } = await network(['a'])
  const a = edges[0]!
  await a.secrets.set('mysite', signed('old', state.now))
  await a.secrets.set('mysite', signed(null, state.now + 1))
  const broken = t.mock.method(a.disk, 'get', () => Promise.reject(new Fault('net/unreachable', 'the disk')))
  await a.secrets.of('mysite')
  broken.mock.restore()
  await idle(a, 10_000)
  assert.deepEqual((await a.secrets.of('mysite')).values, {})
})

test('a single server does no periodic work for secrets until a second edge joins', async t => {
  const edges = new TestNetwork()
  const [poll, readChanged] = [t.mock.fn(async () => {}), t.mock.fn(async () => {})]
  keepSecretsCurrent(edges.start(1), { poll, readChanged })
  await edges.pass(60_000, 500)
  assert.deepEqual([poll.mock.callCount(), readChanged.mock.callCount()], [0, 0])
  edges.start(2)
  await edges.pass(30_000, 500)
  assert(poll.mock.callCount() >= 10 && readChanged.mock.callCount() >= 20)
})

test('a replica that has refused a removal receives it again, and no request waits afterwards', async () => {
  const { state, idle, a, b } = await quietNetwork(['a', 'b'])
  state.lagging = 'b'
  await a.secrets.set('mysite', signed(null, state.now + 1))
  await idle(a, 20_000)
  await a.secrets.of('mysite')
  state.lagging = ''
  await idle(a, 10_000)
  await a.secrets.of('mysite')
  await idle(a, 20_000)
  assert.deepEqual(atOnce(a.secrets), {})
  state.silent = ['a']
  assert.deepEqual((await b.secrets.of('mysite')).values, {})
})
