import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Instance } from './instance.ts'
import { ServiceTable } from './instance-table.ts'
import { testInstance } from './testing-instance.ts'

function createTable(limits: { instancesMax?: number; perSiteMax?: number } = {}) {
  const changed: string[] = []
  const onChange = (site: string): void => void changed.push(site)
  return { table: new ServiceTable({ instancesMax: 10, perSiteMax: 5, ...limits, onChange }), changed }
}

const names = (instances: Iterable<Instance>): string[] => [...instances].map(({ name }) => name)

test('the highest sequence counts, whatever arrives last', () => {
  const { table, changed } = createTable()
  assert.equal(table.apply(testInstance({ sequence: 2, name: 'new' })), 'new')
  assert.equal(table.apply(testInstance({ sequence: 1, name: 'old' })), 'known')
  assert.equal(table.apply(testInstance({ sequence: 2, name: 'again' })), 'known')
  assert.ok(table.knows(testInstance({ sequence: 2 })) && !table.knows(testInstance({ sequence: 3 })))
  assert.deepEqual(names(table.ofSite('mysite')), ['new'])
  assert.deepEqual(changed, ['mysite'])
})

test('a late copy does not bring a withdrawn service back', () => {
  const { table } = createTable()
  const { key, site } = testInstance()
  assert.equal(
    table.apply({ key: 'other', site, sequence: 9, expiresAt: 1000 }),
    'known',
    'nothing to withdraw',
  )
  table.apply(testInstance({ sequence: 1 }))
  assert.equal(table.apply({ key, site, sequence: 2, expiresAt: 1000 }), 'new')
  assert.equal(table.apply(testInstance({ sequence: 1 })), 'known')
  assert.deepEqual([...table.all()], [])
  table.expire(1000)
  assert.equal(table.size, 0)
})

test('services end with their lease', () => {
  const { table, changed } = createTable()
  table.apply(testInstance({ key: 'a', expiresAt: 1000, name: 'a' }))
  table.apply(testInstance({ key: 'b', expiresAt: 2000, name: 'b' }))
  table.expire(999)
  assert.equal(table.size, 2)
  table.expire(1000)
  assert.deepEqual(names(table.all()), ['b'])
  assert.equal(changed.length, 3)
})

test('one site cannot use all of the table', () => {
  const { table } = createTable({ instancesMax: 6 })
  const results = [0, 1, 2, 3, 4, 5].map(i => table.apply(testInstance({ key: `${i}` })))
  assert.deepEqual(results, ['new', 'new', 'new', 'new', 'new', 'full'])
  assert.equal(table.apply(testInstance({ key: 'x', site: 'other' })), 'new')
  assert.equal(table.apply(testInstance({ key: 'y', site: 'other' })), 'full')
  assert.equal(table.apply(testInstance({ key: '0', sequence: 2 })), 'new', 'known services can still change')
})

test('a registration from a time when the clocks were far ahead does not block the next one', () => {
  const table = new ServiceTable({ instancesMax: 10, perSiteMax: 5, onChange() {} })
  const aheadMs = 100 * 86_400_000
  table.apply(testInstance({ sequence: aheadMs, expiresAt: aheadMs + 1000 }))
  table.expire(1)
  assert.equal(table.apply(testInstance({ sequence: 2 })), 'new')
})
