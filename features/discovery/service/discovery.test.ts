import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkText } from '../../../base/health-checks/check-definition.ts'
import { failing, healthy } from '../../../base/health-checks/check-results.ts'
import { parseRegistrationKey } from '../../../overlay/records/dns-sd-registration.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { Records } from '../../../overlay/records/records.ts'
import { HealthChecks } from '../../../services/health/health-checks.ts'
import { bob, TestNetwork } from '../../../services/testing-host.ts'
import { Discovery, openRegistrations } from './discovery.ts'
import { heartbeatMs } from './instance-targets.ts'
import { placeholder, readerType, removalName, removalType } from './removals.ts'
import { owner, signedRegistration, stranger } from './testing-registrations.ts'
import { beats, isPortAsAsked } from './tunnel-heartbeat.ts'

/** Three edges that check two instances of a service, whose leases last five minutes. */
async function setUp({ isPrivate = false } = {}) {
  const network = new TestNetwork()
  network.trustsEdges = isPrivate
  network.owners.set('mysite', owner.address)
  const edges = new Map<number, Discovery>()
  const grid: SignedRecord[] = []
  /** Pairs of an edge and an address that it cannot reach, and checks that fail everywhere. */
  const blocked = new Set<string>()
  const open = async (number: number): Promise<void> => {
    const records = { range: async () => grid } as Partial<Records> as Records
    const send = (record: SignedRecord): void => {
      for (const [other, { acceptance }] of edges) if (other !== number) acceptance.accept(record, true)
    }
    const host = network.start(number, { peers: { records } })
    edges.set(
      number,
      new Discovery(host, await HealthChecks.open(host), { send }, async ({ address }, check) =>
        blocked.has(`${number} ${address}`) || blocked.has(checkText(check)) ? failing('closed') : healthy,
      ),
    )
  }
  for (const number of [1, 2, 3]) await open(number)
  const expiresAt = network.clock.now() + 300_000
  for (const from of [0, 1] as const) {
    const instance = { name: `web${from}`, hosts: [`9.9.9.${from + 1}`], check: 'tcp' }
    grid.push(await signedRegistration(instance, { from, expiresAt }))
    edges.get(1)!.acceptance.accept(grid.at(-1)!, false)
  }
  const namesAt = (number: number): string[] =>
    edges
      .get(number)!
      .catalogue.available('mysite')
      .map(({ name }) => name)
      .sort()
  return { network, blocked, open, namesAt, first: edges.get(1)!, grid, expiresAt }
}

test('an instance that fails its checks leaves the answers of all edges, and returns', async () => {
  const { network, blocked, namesAt } = await setUp()
  for (const number of [1, 2, 3]) blocked.add(`${number} 9.9.9.1`)
  await network.pass(10_000)
  for (const number of [1, 2, 3]) assert.deepEqual(namesAt(number), ['web1'])
  blocked.add('1 9.9.9.2')
  await network.pass(10_000)
  assert.deepEqual(namesAt(2), ['web1'], 'one observer cannot remove the last instance')
  blocked.clear()
  await network.pass(10_000)
  for (const number of [1, 2, 3]) assert.deepEqual(namesAt(number), ['web0', 'web1'])
})

test('a new edge finds the instances in the P-Grid, and they end with their lease', async () => {
  const { network, open, namesAt } = await setUp()
  await open(4)
  assert.deepEqual(namesAt(4), [])
  await network.pass(2000)
  assert.deepEqual(namesAt(4), ['web0', 'web1'])
  await network.pass(300_000, 1000)
  assert.deepEqual(namesAt(4), [])
})

test('another machine removes an instance, until its own machine registers it again', async () => {
  const { namesAt, first, grid, expiresAt } = await setUp()
  const removal = placeholder(removalName(parseRegistrationKey(grid[0]!.key)!))
  const about = { type: removalType, domain: 'mysite', from: 1, expiresAt } as const
  const forged = await signedRegistration(removal, { ...about, by: stranger })
  assert.throws(() => first.acceptance.accept(forged, false), { code: 'service/refused' })
  first.acceptance.accept(await signedRegistration(removal, about), false)
  assert.deepEqual([namesAt(3), first.catalogue.entries('mysite').length], [['web1'], 1])
  const again = await signedRegistration({ name: 'web0', hosts: ['9.9.9.1'] }, { sequence: 2, expiresAt })
  first.acceptance.accept(again, false)
  assert.deepEqual(namesAt(3), ['web0', 'web1'])
})

test('a check that neither edges nor the machine run does not show as passing', async () => {
  const { network, namesAt, first, expiresAt } = await setUp()
  const hidden = { name: 'db', hosts: ['10.0.0.5'], check: 'tcp' }
  const states = []
  for (const sequence of [network.clock.now(), expiresAt - heartbeatMs]) {
    first.acceptance.accept(await signedRegistration(hidden, { sequence, expiresAt }), false)
    states.push(first.catalogue.entries('mysite').find(({ instance }) => instance.name === 'db')!.state)
    assert.ok(namesAt(2).includes('db'))
  }
  assert.deepEqual(states, ['unchecked', 'passing'])
})

test('machines behind one tunnel have their own states, and a blocked port keeps the last one in DNS', async () => {
  const { network, blocked, first, namesAt, expiresAt } = await setUp()
  const check = 'http:/inxt/carried/_21000.demo.lab.mysite'
  const tunnel = { check, port: 21_000, isTied: true, edge: TestNetwork.peerOf(1) }
  const checks: string[] = []
  for (const from of [0, 1] as const) {
    const record = await signedRegistration(tunnel, { from, expiresAt })
    first.acceptance.accept(record, false)
    checks.push(`${check}?machine=${record.publisher}`)
  }
  const afterFailureOf = async (failed: string) => {
    blocked.add(failed)
    await network.pass(10_000)
    const machines = first.catalogue.entries('mysite').filter(({ instance }) => instance.isTied)
    return [...machines.map(({ state }) => state).sort(), namesAt(2).filter(name => name === 'demo').length]
  }
  assert.deepEqual(await afterFailureOf('nothing'), ['passing', 'passing', 1])
  // With --check none, a port is neither open nor blocked.
  blocked.add(`${checks[0]}&port=blocked`)
  assert.deepEqual(await afterFailureOf(`${checks[0]}&port=open`), ['passing', 'unchecked', 1])
  assert.deepEqual(await afterFailureOf(checks[0]!), ['failing', 'passing', 1])
  assert.deepEqual(await afterFailureOf(`${checks[1]}&port=open`), ['failing', 'unchecked', 1])
  assert.deepEqual(await afterFailureOf(checks[1]!), ['failing', 'failing', 0])
})

test('a port that its machine does not check is neither open nor blocked', () => {
  const answers = (beat?: number) => [undefined, 'open', 'blocked'].map(asked => isPortAsAsked(asked, beat))
  assert.deepEqual(answers(beats.portUnchecked), [true, false, false])
  assert.deepEqual(answers(beats.portBlocked), [true, false, true])
  for (const beat of [beats.alive, undefined]) assert.deepEqual(answers(beat), [true, true, false])
})

test('only a fresh record of an admitted key lists private services', async () => {
  const { network, first, expiresAt } = await setUp()
  const valid = { type: readerType, sequence: network.clock.now(), expiresAt }
  const changes = [
    {},
    { by: stranger },
    { sequence: 1 },
    { type: '_http._tcp' },
    { domain: 'other' },
    { expiresAt: 1 },
  ]
  const records = await Promise.all(changes.map(change => signedRegistration({}, { ...valid, ...change })))
  assert.deepEqual(
    records.map(record => first.isReader('mysite', record)),
    [true, false, false, false, false, false],
  )
})

test('instances end with the owner who admitted them', async () => {
  const { network, namesAt } = await setUp()
  network.owners.set('mysite', bob)
  assert.deepEqual(namesAt(1), [])
})

test('services of two sites with the same name, address and port have a health of their own', async () => {
  const { network, blocked, namesAt, first, expiresAt } = await setUp()
  network.owners.set('other', stranger.address)
  const twin = { name: 'web0', hosts: ['9.9.9.1'], check: 'http:/gone' }
  first.acceptance.accept(await signedRegistration(twin, { by: stranger, domain: 'other', expiresAt }), false)
  blocked.add('http:/gone')
  await network.pass(10_000)
  assert.deepEqual([namesAt(2), first.catalogue.available('other')], [['web0', 'web1'], []])
})

test('an edge of an open network refuses a private service, also one that claims to be forwarded', async () => {
  const { first, namesAt, expiresAt } = await setUp()
  const record = await signedRegistration({ name: 'nas', allow: ['10.0.0.0/8'] }, { expiresAt })
  for (const isForwarded of [false, true])
    assert.throws(() => first.acceptance.accept(record, isForwarded), /cannot keep services private/)
  for (const number of [1, 2]) assert.deepEqual(namesAt(number), ['web0', 'web1'])
  first.restore(record)
  assert.equal(first.closedDomains().length, 1, 'a stored one keeps its domain closed')
})

test('the access list of a removed service, or of a former owner, closes no domain', async () => {
  const { network, first, expiresAt } = await setUp({ isPrivate: true })
  const register = async (name: string, allow: string): Promise<SignedRecord> => {
    const record = await signedRegistration({ name, allow: [allow] }, { expiresAt })
    first.acceptance.accept(record, false)
    return record
  }
  const allowed = () => first.closedDomains().flatMap(({ networks }) => networks)
  await register('kept', '192.0.2.0/24')
  const removal = placeholder(removalName(parseRegistrationKey((await register('lost', '0.0.0.0/0')).key)!))
  const about = { type: removalType, domain: 'mysite', expiresAt }
  first.acceptance.accept(await signedRegistration(removal, about), false)
  assert.deepEqual(allowed(), ['192.0.2.0/24'])
  network.owners.set('mysite', bob)
  first.changes.allChanged()
  assert.deepEqual(allowed(), [])
})

test('a private registration reaches other edges without the gossip, outlasts a restart, and ends', async () => {
  const network = new TestNetwork()
  network.trustsEdges = true
  network.owners.set('mysite', owner.address)
  const gossiped: SignedRecord[] = []
  const open = async (number: number) => {
    const records = { range: async () => [] } as Partial<Records> as Records
    const host = network.start(number, { peers: { records } })
    const { discovery, kept } = await openRegistrations(
      host,
      { send: record => void gossiped.push(record) },
      await HealthChecks.open(host),
    )
    return {
      ...discovery,
      kept,
      ports: () => discovery.catalogue.available('mysite').map(({ port }) => port),
    }
  }
  const [first, second] = [await open(1), await open(2)]
  const expiresAt = network.clock.now() + 300_000
  first.acceptance.accept(await signedRegistration({ allow: ['10.0.0.0/8'] }, { expiresAt }), false)
  await network.pass(200)
  assert.deepEqual([second.ports(), gossiped], [[8000], []])
  await Promise.all([network.stop(1), network.stop(2)])
  const [restarted, joined] = [await open(2), await open(3)]
  await network.pass(2000)
  assert.deepEqual([restarted.ports(), joined.ports()], [[8000], [8000]])
  const opened = await signedRegistration({}, { expiresAt, sequence: 2 })
  joined.acceptance.accept(opened, false)
  await network.pass(10_000)
  assert.deepEqual([gossiped, joined.kept.stored()], [[opened], []])
  network.owners.set('mysite', bob)
  assert.deepEqual(restarted.ports(), [])
})

test('the edge logs once that the services of a signer have ended, and tells the machine why', async () => {
  const network = new TestNetwork()
  network.owners.set('mysite', owner.address)
  const records = { range: async () => [] } as Partial<Records> as Records
  const host = network.start(1, { peers: { records } })
  const warnings: unknown[] = []
  Object.assign(host.log, { warn: (fields: unknown) => warnings.push(fields) })
  Object.assign(host.sites, { hasEverActed: (key: string) => key === owner.address })
  const { acceptance } = new Discovery(
    host,
    await HealthChecks.open(host),
    { send() {} },
    async () => healthy,
  )
  const expiresAt = network.clock.now() + 300_000
  acceptance.accept(await signedRegistration({}, { expiresAt }), false)
  network.owners.set('mysite', bob)
  await network.pass(5000)
  assert.deepEqual(warnings, [{ site: 'mysite', signer: owner.address }])
  const renewal = await signedRegistration({}, { expiresAt, sequence: 2 })
  assert.throws(() => acceptance.accept(renewal, false), /has lost that right/)
})
