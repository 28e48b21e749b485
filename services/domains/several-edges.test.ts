// Edges on a virtual clock. Their logs are real files, and the parent zone always names them.

import assert from 'node:assert/strict'
import { glob, mkdtempDisposable, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { eventually } from '../../base/io/eventually.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { adding } from '../../resolver/changes/testing-changes.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { TestNetwork } from '../testing-host.ts'
import { DomainZones } from './domain-zones.ts'
import { openDomains } from './domains.ts'
import type { DomainSockets } from './io/domain-sockets.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const author: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }
const token = 'a'.repeat(32)
const hosts = [{ name: parseName(`ns1.${token}.example.com`), addresses: ['192.0.2.1'] }]
const unused = () => assert.fail('the zone names no other server')
const sockets: DomainSockets = {
  lookup: {
    find: async () => ({ kind: 'delegated', hosts, ttlS: 300, ds: [] }),
    findRecords: unused,
    queryCount: () => 0,
    close() {},
  },
  probe: unused,
  requestTransfer: unused,
  notify: unused,
}
const names = { site: () => undefined, serial: () => 1 }
const none = () => []
const published = { zones: none, zoneOf: () => undefined, awaits: () => false, awaited: none, onChange() {} }
const soa = 'example.com. hostmaster.example.com. 0 60 60 60 60'

async function createNetwork(t: TestContext) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'inxt-domains-'))
  t.after(folder.remove)
  const network = new TestNetwork()
  network.claims = [{ domain: '0x1', name: claimant.domain, owner: claimant.owner, site: '0x2', token }]
  const start = async (number: number) => {
    const settings = { 'edge.address': `192.0.2.${number}` }
    const host = network.start(number, { settings, folder: join(folder.path, `${number}`) })
    const domains = await openDomains(host, names, sockets)
    const zones = await DomainZones.open({ host, names, domains, published, sockets })
    return {
      async add(line: string): Promise<void> {
        const draft = new Draft(domains.logs.get(claimant))
        if (!draft.log.hasZone) draft.add('@', 'SOA', { ttlS: 60, data: soa })
        adding(line)(draft)
        const change = await draft.sign({ author, note: 'test', date: host.date() })
        await zones.exchange.propose(claimant, [], change!.signed)
      },
      answer(label: string): string {
        const question = { name: parseName(`${label}.example.com`), type: types.A, class: classes.IN }
        return createZoneLookup(domains.zones(zones.zones()))(question).kind
      },
      host,
      hasCaughtUp: () => zones.exchange.hasCaughtUp,
    }
  }
  /** Files are written in real time, so the virtual clock advances in steps. */
  const passUntil = (what: string, isSo: () => boolean) =>
    eventually(what, async () => {
      await network.pass(600)
      return isSo()
    })
  return { network, start, passUntil }
}

test('an edge that was off catches up on the changes of a domain', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  const [one, two, three] = [await start(1), await start(2), await start(3)]
  await passUntil('all have compared their logs', () => [one, two, three].every(edge => edge.hasCaughtUp()))
  await one.add('old A 192.0.2.10')
  for (const edge of [one, two, three]) assert.equal(edge.answer('old'), 'answer')
  await network.stop(3)
  await two.add('new A 192.0.2.11')
  await network.stop(2)

  const restarted = await start(3)
  assert.deepEqual([restarted.answer('old'), restarted.answer('new')], ['answer', 'nxdomain'])
  await passUntil('the edge has caught up', restarted.hasCaughtUp)
  assert.equal(restarted.answer('new'), 'answer')
})

test('an edge that reaches no other one relies on its own files after 15 seconds', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  await start(1)
  await network.stop(1)
  const alone = await start(2)
  await network.pass(15_000)
  assert.deepEqual([alone.hasCaughtUp(), alone.answer('old')], [false, 'error'])
  await network.pass(2000)
  assert.equal(alone.hasCaughtUp(), true)

  // The edges of a partition both accept changes.
  await alone.add('old A 192.0.2.10')
  const returned = await start(1)
  await passUntil('the other edge has the change', () => returned.answer('old') === 'answer')
})

async function createDamagedNetwork(t: TestContext) {
  const { network, start, passUntil } = await createNetwork(t)
  const [one, two] = [await start(1), await start(2)]
  await passUntil('both have compared their logs', () => one.hasCaughtUp() && two.hasCaughtUp())
  await one.add('old A 192.0.2.10')
  await network.stop(1)
  for await (const file of glob(join(one.host.folder, 'domains', '*.json'))) await truncate(file, 200)
  return { network, start, passUntil, two }
}

test('the damaged log of an ended claim needs no operator, and returns with the claim', async t => {
  const { network, start, passUntil } = await createDamagedNetwork(t)
  const { claims } = network
  network.claims = []
  const restarted = await start(1)
  assert.equal(restarted.host.damage.list().length, 1)
  await passUntil('the damage is resolved', () => restarted.host.damage.list().length === 0)
  network.claims = claims
  network.changed()
  await passUntil('the records are back', () => restarted.answer('old') === 'answer')
})

test('another edge returns a damaged log', async t => {
  const { start, passUntil, two } = await createDamagedNetwork(t)
  const restarted = await start(1)
  assert.match(restarted.host.damage.list()[0]!.what, /^records of example\.com: /)
  await two.add('new A 192.0.2.11')
  await passUntil('the damage is resolved', () => restarted.host.damage.list().length === 0)
  assert.deepEqual([restarted.answer('old'), restarted.answer('new')], ['answer', 'answer'])
})
