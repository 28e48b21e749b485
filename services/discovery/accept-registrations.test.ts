import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { testKey } from '../../overlay/testing-peers.ts'
import { FailureReports } from '../health/earlier-releases/failure-reports.ts'
import { createAcceptance, failureRecord } from './accept-registrations.ts'
import { defaultLimits, ServiceTable } from './instance-table.ts'
import type { RegisteredInstance } from './read-registration.ts'
import { owner, signedRegistration, stranger } from './testing-registrations.ts'
import { Changes } from './wait-for-changes.ts'

const edge = testKey(3)

function setUp() {
  const sent: SignedRecord[] = []
  const owners = new Map<string, string[]>([['mysite', [owner.address]]])
  const changes = new Changes(0)
  const table = new ServiceTable<RegisteredInstance>({
    ...defaultLimits,
    onChange: site => changes.siteChanged(site),
  })
  const reports = new FailureReports()
  const acceptance = createAcceptance({
    table,
    reports,
    changes,
    send: record => void sent.push(record),
    date: () => 1000,
    ownerOf: site => owners.get(site)?.[0],
    mayRegister: (account, site) => owners.get(site)?.includes(account) === true,
    isEdge: peer => peer === edge.id,
  })
  return { ...acceptance, sent, owners, table, reports, changes }
}

test('a new registration is applied and passed on, a known one is neither', async () => {
  const { accept, sent, table } = setUp()
  const record = await signedRegistration()
  assert.equal(accept(record, false), true)
  assert.equal(accept(record, true), false)
  assert.equal(accept(await signedRegistration({ port: 9 }), true), true)
  assert.equal(sent.length, 2)
  assert.deepEqual(
    table
      .ofSite('mysite')
      .map(({ domain, port }) => [domain, port])
      .sort(),
    [
      ['lab.mysite', 8000],
      ['lab.mysite', 9],
    ],
  )
})

test('a record of the P-Grid is not passed on, and an invalid one is skipped', async () => {
  const { restore, sent, table } = setUp()
  const record = await signedRegistration()
  assert.equal(restore(await signedRegistration({}, { by: stranger })), false)
  assert.deepEqual([restore(record), restore(record), table.size, sent.length], [true, false, 1, 0])
})

test('nobody registers services of somebody else', async () => {
  const { accept, sent } = setUp()
  const own = await signedRegistration()
  const rows: [what: string, record: SignedRecord, code: string][] = [
    [
      'a proxy that its own owner admitted',
      await signedRegistration({}, { by: stranger }),
      'service/refused',
    ],
    ['a forged signature', { ...own, signature: own.signature.map(byte => byte ^ 1) }, 'service/refused'],
    ['another machine with the same admission', { ...own, publisher: edge.id }, 'service/refused'],
    ['a longer lease than signed', { ...own, expiresAt: own.expiresAt + 1 }, 'service/refused'],
    ['an expired lease', await signedRegistration({}, { expiresAt: 1000 }), 'service/refused'],
    ['a lease of a week', await signedRegistration({}, { expiresAt: 7 * 86_400_000 }), 'service/refused'],
    ['another name', await signedRegistration({}, { domain: 'free' }), 'name/invalid'],
  ]
  for (const [what, record, code] of rows) assert.throws(() => accept(record, false), { code }, what)
  assert.deepEqual(sent, [])
})

test('a registration from another edge waits for the block with its name', async () => {
  const { accept, namesChanged, owners, table } = setUp()
  const record = await signedRegistration({}, { domain: 'lab.new' })
  assert.throws(() => accept(record, true), { code: 'name/invalid' })
  namesChanged()
  assert.equal(table.size, 0)
  owners.set('new', [owner.address])
  namesChanged()
  assert.equal(table.ofSite('new').length, 1)
})

test('only live edges report failures', () => {
  const { accept, reports, sent } = setUp()
  const failing = new Set(['00000000000000aa'])
  const report = (key: typeof edge) => failureRecord(failing, { peer: key.id, sign: key.sign }, 1000)
  assert.equal(accept(report(testKey(4)), true), false)
  assert.equal(accept(report(edge), true), true)
  assert.equal(accept(report(edge), true), false)
  assert.deepEqual(
    [edge.id, testKey(4).id].map(peer => reports.has(peer, '00000000000000aa')),
    [true, false],
  )
  assert.equal(sent.length, 1)
})
