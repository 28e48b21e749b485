import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import { createAcceptance } from './accept-registrations.ts'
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
  const acceptance = createAcceptance({
    table,
    send: record => void sent.push(record),
    date: () => 1000,
    ownerOf: site => owners.get(site)?.[0],
    mayRegister: (account, site) => owners.get(site)?.includes(account) === true,
  })
  return { ...acceptance, sent, owners, table, changes }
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
