import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { logWith } from '../../../resolver/changes/testing-changes.ts'
import { signedLog } from '../../../resolver/changes/testing-surroundings.ts'
import { sourceOf } from '../../../resolver/replica/zone-sources.ts'
import { rcodes, types } from '../../../resolver/wire/codes.ts'
import { type Offer, partnerApi, type ZoneCopy } from '../../../services/partners/api.ts'
import { partnerAddresses } from '../../../services/partners/io/partner-addresses.ts'
import { PartnerKey, parseInvitation } from '../../../services/partners/partner-key.ts'
import { callPartner } from '../../../services/partners/partner-wire.ts'
import { type Owned, Partnerships } from '../../../services/partners/partnerships.ts'
import { RegistrarAdvice } from './registrar-advice.ts'
import { domain, World } from './testing-teams.ts'

const digest = '0'.repeat(32)
const soa = `${domain}. 60 ${types.SOA} ${Buffer.alloc(22).toString('base64')}`
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i)

/** Returns a host, and the calls of an owner that does not run this code. */
async function hostOfStranger(diskBytes = 100_000_000) {
  const world = new World()
  const host = await world.add()
  const owner = await world.add()
  owner.servesAnyBlock = true
  const quota = { diskBytes, trafficBytes: 1_000_000 }
  const invitation = parseInvitation((await host.call(partnerApi.invite, { body: { quota } })).invitation)
  const edge = invitation.edges[0]!
  const key = new PartnerKey('1'.repeat(64))
  const accept = (name: string) =>
    callPartner(owner.wire, edge, partnerApi.accept, {
      key: new PartnerKey(invitation.seed),
      body: { name, key: key.peer },
    })
  const offer = (sites: Offer['sites'] = []) => {
    const edges = [{ ...edge, address: owner.address }]
    const body = { offer: { edges, zones: [{ name: domain, digest }], sites } }
    return callPartner(owner.wire, edge, partnerApi.sync, { key, body })
  }
  const putZone = (records: string[], sites: ZoneCopy['sites'] = []) => {
    const body = { name: domain, digest, note: '', records: [soa, ...records], sites, backup: '' }
    return callPartner(owner.wire, edge, partnerApi.putZone, { key, body })
  }
  await accept(owner.suffix)
  await offer()
  return { world, host, owner, accept, offer, putZone }
}

async function invited() {
  const world = new World()
  const owner = await world.add()
  const host = await world.add()
  owner.log = await signedLog(await logWith())
  await owner.publish('shop', { 'index.html': 'first' })
  const quota = { diskBytes: 1_000_000, trafficBytes: 1_000_000 }
  const { invitation } = await host.call(partnerApi.invite, { body: { quota } })
  const body = {
    partner: invitation,
    webhook: { url: 'https://ntfy.example/alarm', format: 'ntfy' },
  } as const
  return { world, owner, host, add: () => owner.call(partnerApi.add, { body }) }
}

/** Returns records whose names have 100 labels below the domain. */
const deepRecords = (count: number): string[] =>
  range(count).map(i => `${'a.'.repeat(99)}n${i}.${domain}. 60 ${types.A} AAAAAA==`)

test('a zone that would take too long to pack is refused', async () => {
  const manyTypes = range(200).map(i => `${domain}. 60 ${1000 + i} AA==`)
  for (const records of [manyTypes, deepRecords(1001)]) {
    const { host, putZone } = await hostOfStranger()
    await assert.rejects(putZone(records), { code: 'bytes/too-large' })
    assert.deepEqual(host.table.zones(), [])
  }
})

test('a zone counts towards the quota with the memory that it takes', async () => {
  const records = deepRecords(20)
  const { putZone } = await hostOfStranger(2 * JSON.stringify(records).length)
  await assert.rejects(putZone(records), /exceeds the disk quota/)
})

test('after a large zone, the next one of the same owner waits', async () => {
  const { world, putZone } = await hostOfStranger()
  const data = Buffer.alloc(30_000).toString('base64')
  await putZone(range(100).map(i => `n${i}.${domain}. 60 1000 ${data}`))
  let isStored = false
  const next = putZone([]).then(() => (isStored = true))
  await world.pass(1)
  assert.equal(isStored, false)
  await world.pass(2)
  await next
})

test('the blocks of a refused site are deleted before the next site arrives', async () => {
  const { world, host, owner, offer, putZone } = await hostOfStranger()
  const sites: Offer['sites'][number][] = []
  for (const name of ['a', 'b', 'c']) {
    const root = await owner.upload({ '_functions.json': name })
    sites.push({ name, current: { root, note: '' }, isServed: true })
  }
  const counts: number[] = []
  const { put } = host.store
  host.store.put = block => put.call(host.store, block).then(() => void counts.push(host.store.blocks.size))
  await offer(sites)
  await putZone(
    [],
    sites.map(({ name }) => ({ name, hosts: [`${name}.${domain}`], records: [] })),
  )
  await world.pass(3)
  assert.deepEqual(counts, [1, 2, 1, 2, 1, 2])
})

test('a replaced version stays for running downloads, but not after its site has left', async () => {
  const { world, owner, host, add } = await invited()
  await add()
  const versions = () => [...host.table.roots].sort()
  await world.pass(15)
  const first = owner.roots.get('shop')!
  const second = await owner.publish('shop', { 'index.html': 'second' })
  await world.pass(15)
  assert.deepEqual(versions(), [first, second].sort())
  assert.equal(host.store.blocks.size, 4)
  await world.pass(600)
  assert.deepEqual(versions(), [second])
  assert.equal(host.store.blocks.size, 2)
  await owner.publish('shop', { 'index.html': 'third' })
  await world.pass(15)
  await owner.publish('shop', { '_functions.json': '{}' })
  await world.pass(15)
  assert.deepEqual(versions(), [])
  assert.equal(host.store.blocks.size, 0)
})

test('replaced versions together take no more than the quota', async () => {
  const { world, host, owner, offer, putZone } = await hostOfStranger(30_000)
  const names = ['one', 'two', 'three']
  await putZone(
    [],
    names.map(name => ({ name, hosts: [`${name}.${domain}`], records: [] })),
  )
  const roots = new Map<string, string>()
  for (const name of names)
    for (const text of [range(2500).join(name), name]) {
      roots.set(name, await owner.upload({ 'index.html': text }))
      await offer(
        [...roots].map(([name, root]) => ({
          name,
          current: { root, note: '' },
          isServed: true,
        })),
      )
      await world.pass(3)
      assert.ok(host.table.roots.includes(roots.get(name)!))
    }
  assert.equal(host.table.roots.length, names.length + 1)
})

test('a host with a damaged table keeps its copies, and learns of the end after the repair', async t => {
  const { world, owner, host, add } = await invited()
  await add()
  await world.pass(15)
  t.mock.method(Partnerships.prototype, 'hosted', () => [])
  t.mock.method(Partnerships.prototype, 'isIntact', () => false)
  const { problems } = await owner.call(partnerApi.remove, { body: { partner: host.suffix } })
  assert.match(`${problems}`, /keeps its copies/)
  await world.pass(3)
  assert.equal(host.addressesOf(domain), owner.address)
  t.mock.restoreAll()
  await world.pass(65)
  assert.deepEqual([host.addressesOf(domain), host.store.blocks.size], [`rcode ${rcodes.REFUSED}`, 0])
})

test('the host must register its name server only for a domain of the same registry', () => {
  const advice = new RegistrarAdvice({ nameServersOf: () => [], async lookUp() {} }, () => [])
  const edges = [{ address: '192.0.2.2', ipv6: '', httpPort: 80, httpsPort: 443, peerKey: '' }]
  const domains = ['shop.com', 'shop.de']
  const owned: Owned = { type: 'owner', id: '', version: 0, seed: '', name: 'cdn.host.com', edges, domains }
  assert.match(
    advice.additions(owned, domains)[0]!,
    /must register a.ns.cdn.host.com \(192.0.2.2\) as a host/,
  )
  assert.equal(advice.additions(owned, ['shop.de']).length, 1)
})

test('a used invitation cannot rename the partner', async () => {
  const { host, owner, accept } = await hostOfStranger()
  await accept('bank.example')
  assert.equal((await host.listed('host'))!.name, owner.suffix)
})

test('a host that may not contact the owner says so, and does not answer alone', async () => {
  const { world, owner, host, add } = await invited()
  host.wire.permits = () => false
  await assert.rejects(add(), /may not contact the edges of the owner: 192.0.2.1/)
  host.wire.permits = () => true
  await add()
  await world.pass(15)
  host.wire.permits = () => false
  owner.isReachable = false
  await world.pass(90)
  assert.equal(host.addressesOf(domain), `rcode ${rcodes.SERVFAIL}`)
  assert.match(`${host.problems}`, /not in origin.privateNetworks/)
  assert.match(`${owner.problems}`, /may not contact/)
})

test('a host changes the addresses that it names without packing the zone again', async () => {
  const { world, owner, host, add } = await invited()
  await add()
  await world.pass(15)
  const packed = () => {
    const source = sourceOf(host.table.zones()[0]!)
    assert.ok(source?.kind === 'copy')
    return source.whole
  }
  const before = packed()
  assert.equal(host.addressesOf(domain), owner.address)
  await owner.stop()
  await world.pass(30)
  assert.equal(host.addressesOf(domain), host.address)
  assert.equal(packed(), before)
})

test('two edges of a host each name themselves, share the quota, and call the webhook once', async () => {
  const { world, owner, host, add } = await invited()
  const edges = [host, await world.add(host)]
  const addresses = () => edges.map(edge => edge.addressesOf(domain))
  await add()
  await world.pass(90)
  await owner.stop()
  await world.pass(60)
  assert.deepEqual(
    addresses(),
    edges.map(({ address }) => address),
  )
  assert.deepEqual(
    edges.flatMap(({ news }) => news),
    [{ owner: owner.suffix, isDown: true, isOverTraffic: false }],
  )
  for (const { partners, table } of edges) partners.hosting.countTraffic(table.labelOf(domain)!, 600_000)
  await world.pass(35)
  assert.deepEqual(addresses(), [owner.address, owner.address])
})

test('only an edge without a public address contacts its private network for a partner', () => {
  const permitted = (address: string): string[] => {
    const settings = { ...settingsFrom([]), 'edge.address': address, 'origin.privateNetworks': '10.1.0.0/16' }
    return ['46.1.1.1', '10.1.0.5', '10.2.0.5', '169.254.169.254'].filter(partnerAddresses({ settings }))
  }
  assert.deepEqual(permitted('47.1.1.1'), ['46.1.1.1'])
  assert.deepEqual(permitted('10.1.0.1'), ['46.1.1.1', '10.1.0.5'])
})
