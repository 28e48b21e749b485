import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import {
  laterTimeIn,
  parseSecret,
  type SiteSecret,
  secretText,
} from '../../registry-contract/signed/site-secret.ts'
import { answerFrom } from '../key-value/edge-messages.ts'
import { openSqliteStore } from '../key-value/io/sqlite-store.ts'
import { mayHandOver } from '../key-value/key-value.ts'
import { ReplicatedValues } from '../key-value/replicated-values.ts'
import { spaceOf } from '../key-value/value-spaces.ts'
import type { ValueStore } from '../key-value/value-store.ts'
import { createSecretCheck, createSiteSecrets, type SiteSecrets, withSecrets } from './site-secrets.ts'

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
  }
  const now = (): number => state.now
  isSigned ??= checkFor(() => state.owner)
  const flip = (bytes: Uint8Array, by: number): Uint8Array => bytes.map(byte => byte ^ by)
  const stores = new Map<string, { disk: ValueStore; store: ValueStore }>()
  for (const [i, name] of names.entries()) {
    const limits = { path: ':memory:', bytesMax: 1e7, siteBytesMax: 1e6, onBroken() {} }
    const disk = await openSqliteStore({ ...limits, now })
    // Each edge has another key.
    const seal = (bytes: Uint8Array) => flip(bytes, i + 1)
    stores.set(name, { disk, store: withSecrets(disk, { seal, open: seal }, isSigned) })
  }
  const edges = names.map(self => {
    const values = new ReplicatedValues({
      self,
      now,
      store: stores.get(self)!.store,
      edgesOf: () => state.live,
      async ask(peer, question) {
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
      secrets: createSiteSecrets(values, isSigned, now, {
        keyOf: label => label,
        ownerOf: () => state.owner,
      }),
      ...stores.get(self)!,
    }
  })
  return { state, edges }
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
    const refusal = await first.set('mysite', early).catch(error => error.message)
    const later = signed(value, timeAfter([laterTimeIn(refusal)!], state.now))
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
