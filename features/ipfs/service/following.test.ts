import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, type FaultCode } from '../../../base/fault.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import {
  PinningKey,
  permitText,
  pinSource,
  readToken,
  signerOfPermit,
} from '../../../registry-contract/signed/pinning-key.ts'
import type { Host, HostedContent } from '../../../services/host.ts'
import { ann, TestNetwork } from '../../../services/testing-host.ts'
import type { Sources } from './followed-site.ts'
import { Following } from './following.ts'
import { PinNotes } from './pin-notes.ts'

const intervalMs = 60_000

/** The site `shop` follows `shop.eth`. IPFS delivers every root, unless `fault` is set for the root or the edge. */
function createWorld(edgeCount: number) {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const world = {
    source: 'shop.eth' as string | undefined,
    named: 'v1' as string | undefined,
    faults: new Map<string | number, FaultCode>(),
    held: new Set<string>(),
    fetches: [] as string[],
  }
  const edges: { following: Following; roots: Map<string, string | undefined>; nameChanged: () => void }[] =
    []
  const served = () => edges.map(({ roots }) => roots.get(world.source ?? ''))
  const start = (number: number): void => {
    const roots = new Map<string, string | undefined>()
    const host = network.start(number, { peers: { responsibleFor: () => host.peers.live() } }) as Host
    let nameChanged = (): void => {}
    Object.assign(host.sites, {
      onChange: (action: (labels: string[]) => void) => (nameChanged = () => action(['shop'])),
    })
    const content: Partial<HostedContent> = {
      followingSites: () => ['shop'],
      sourceOf: () => world.source,
      followedRoot: (_, source) => roots.get(source),
      setFollowedRoot: (_, source, root) => void roots.set(source, root),
    }
    const sources: Sources = {
      async lookUp() {
        if (world.named === undefined) throw new Fault('chain/unreachable', 'ENS does not answer')
        return world.named
      },
      async fetch(_label, _source, root) {
        world.fetches.push(`${number} ${root}`)
        const code = world.faults.get(root) ?? world.faults.get(number)
        if (code !== undefined) throw new Fault(code, `${root} failed`)
        world.held.add(root)
      },
      isHeld: async root => world.held.has(root),
      agreedVersion: async () => served().find(Boolean),
    }
    edges.push({ following: new Following(Object.assign(host, { content }), sources), roots, nameChanged })
  }
  for (let number = 1; number <= edgeCount; number++) start(number)
  return { world, edges, served, start, pass: (ms: number) => network.pass(ms, 500) }
}

test('only the responsible edges fetch a version, and others take over if these cannot', async () => {
  const { world, served, pass } = createWorld(5)
  await pass(5000)
  assert.deepEqual(served(), Array(5).fill('v1'))
  assert.ok(world.fetches.every(fetch => /^[12] /.test(fetch)))
  world.named = 'v2'
  for (const number of [1, 2]) world.faults.set(number, 'content/missing')
  await pass(4 * intervalMs)
  assert.deepEqual(served(), Array(5).fill('v2'))
  assert.ok(!world.fetches.includes('5 v2'))
})

test('the last version stays while the source fails, and a new edge gets it from the others', async () => {
  const { world, edges, served, start, pass } = createWorld(2)
  await pass(5000)
  world.named = 'huge'
  world.faults.set('huge', 'bytes/too-large')
  await pass(5 * intervalMs)
  assert.deepEqual(world.fetches.filter(fetch => fetch === '1 huge').length, 1)
  assert.deepEqual(edges[0]!.following.find('shop')!.failureOf('huge'), {
    what: 'huge failed',
    isLasting: true,
  })
  world.named = undefined
  start(3)
  await pass(intervalMs)
  assert.deepEqual(served(), ['v1', 'v1', 'v1'])
  assert.equal(edges[2]!.following.find('shop')!.state().problem, 'ENS does not answer')
})

test('a version is fetched again after all of its copies were lost', async () => {
  const { world, pass } = createWorld(2)
  await pass(5000)
  world.held.clear()
  await pass(intervalMs)
  assert.deepEqual([...world.held], ['v1'])
})

test('a prepared source has its version when the chain names it, and leaves nothing behind otherwise', async () => {
  const { world, edges, served, pass } = createWorld(1)
  const { following, roots, nameChanged } = edges[0]!
  await pass(2000)
  world.named = 'v2'
  following.prepare('shop', 'example.org')
  await pass(2000)
  assert.deepEqual(served(), ['v1'])
  world.source = 'example.org'
  nameChanged()
  assert.deepEqual([served(), roots.get('shop.eth')], [['v2'], undefined])
  following.prepare('shop', 'other.org')
  await pass(15 * intervalMs)
  assert.deepEqual([following.find('shop', 'other.org'), roots.get('other.org')], [undefined, undefined])
})

test('a pin counts only if it is new, unchanged, for this site, and permitted by a present publisher', async () => {
  const { Wallet } = await import('ethers')
  const wallet = new Wallet(`0x${'11'.repeat(32)}`)
  const network = new TestNetwork()
  network.owners.set('shop', wallet.address.toLowerCase())
  const host = network.start(1)
  const site = { network: host.networkId, name: 'shop' }
  const made = new PinningKey(testKey(1).publicKey)
  const { key, permit } = readToken(
    `Bearer ${made.token(wallet.signMessageSync(permitText(site, made.key)))}`,
  )!
  assert.equal(signerOfPermit(site, { key: key.key, permit }), network.owners.get('shop'))
  const notes = await PinNotes.open(host, (_, source) =>
    source === pinSource(made.key) ? { refresh() {} } : undefined,
  )
  const noteAt = (at: number, to = site) => key.signNote(to, { permit, at, pin: { cid: 'a' } })
  assert.ok(notes.add('shop', noteAt(2)))
  const rejected = {
    replayed: noteAt(1),
    changed: { ...noteAt(3), pin: { cid: 'b' } },
    'of another network': noteAt(3, { ...site, network: 'other' }),
    'of the far future': noteAt(host.date() + 1e13),
    'of another key': new PinningKey(testKey(2).publicKey).signNote(site, { permit, at: 3 }),
  }
  for (const [what, note] of Object.entries(rejected)) assert.equal(notes.add('shop', note), false, what)
  network.owners.set('shop', ann)
  assert.equal(notes.add('shop', noteAt(3)), false)
  assert.equal(notes.get('shop', pinSource(made.key))?.at, 2)
})
