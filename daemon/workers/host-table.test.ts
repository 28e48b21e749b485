import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { firstVersion, testHosts } from './testing-hosts.ts'
import { openDecisions, shareDecisions } from './version-decisions.ts'

const second = { root: 'second', sequence: 2 }
const numbered = (count: number): string[] => Array.from({ length: count }, (_, i) => `site${i}`)

test('a change reaches every thread, and leaves other sites warm', async t => {
  const { addThread, change, group } = testHosts(t, ['one', 'two'])
  const threads = [await addThread(), await addThread()]
  await Promise.all(['one', 'two'].map(threads[0]!.table.pending))
  change('one', { found: second })
  const waits = threads.map(({ table }) => table.catchUp())
  assert.ok(waits.every(Boolean), 'no thread answers until it has the change')
  await group.settled()
  for (const { table } of [...threads, await addThread()]) {
    assert.equal(table.catchUp() ?? table.pending('one') ?? table.pending('two'), undefined)
    assert.deepEqual(['one', 'two'].map(table.find), [second, firstVersion])
  }
  await Promise.all(waits)
})

test('among 100,000 names, invented ones and changes of others cost no lookup', async t => {
  const { addThread, change, lookups, shared } = testHosts(t, numbered(100_000))
  const { table } = await addThread()
  for (let i = 0; i < 5000; i++)
    assert.equal(table.pending(`invented${i}`) ?? table.find(`invented${i}`), 'unknown')
  change('site7', { found: second })
  shared.networkChanged()
  assert.deepEqual(lookups, [])
  change('invented1', {})
  await table.pending('invented1')
  assert.deepEqual(table.find('invented1'), firstVersion)
})

test('a change that names no site is found in steps', async t => {
  const labels = numbered(600)
  const { addThread, names, lookups, shared } = testHosts(t, labels)
  const { table } = await addThread()
  await Promise.all(labels.map(table.pending))
  for (const [label, name] of names) names.set(label, { ...name, found: 'empty' })
  lookups.length = 0
  shared.networkChanged()
  assert.equal(lookups.length, 250)
  await eventually('all have changed', () => labels.every(label => table.find(label) === 'empty'))
})

test('requests wait while a new version is fetched, and a name ends with its term', async t => {
  const { addThread, change, names, group } = testHosts(t, ['one'])
  const { table } = await addThread()
  await table.pending('one')
  const fetched = Promise.withResolvers<void>()
  change('one', { pending: fetched.promise })
  await group.settled()
  const waiting = table.pending('one')
  names.set('one', { ...names.get('one')!, found: second, pending: undefined })
  fetched.resolve()
  await waiting
  assert.deepEqual(table.find('one'), second)
  change('one', { expiresAt: Date.now() - 1 })
  await group.settled()
  assert.equal(table.find('one'), 'unknown')
})

test('an evicted site is looked up again, and one without a record is never guessed', async t => {
  const { addThread, change } = testHosts(t, numbered(4), 2)
  const { table } = await addThread()
  for (const label of numbered(3)) await table.pending(label)
  change('site0', { tenure: 'buyer' })
  assert.equal(table.tenureOf('site0'), 'first owner', 'for a request in progress')
  await table.pending('site0')
  assert.equal(table.tenureOf('site0'), 'buyer')
  assert.throws(() => table.find('site3'), { code: 'net/limited' })
})

test('threads follow domains and the conversion to a team', async t => {
  const { addThread, domains, facts, shared, group } = testHosts(t, [])
  const { table } = await addThread()
  domains.set('example.org', { label: 'one', byHost: new Map([['*.shop.example.org', 'two']]) })
  shared.domainsChanged()
  await group.settled()
  const hosts = ['www.example.org', 'a.b.shop.example.org', 'example.com']
  assert.deepEqual(hosts.map(table.labelOfDomain), ['one', 'two', undefined])
  domains.clear()
  facts.isTeam = true
  shared.domainsChanged()
  shared.networkChanged()
  await group.settled()
  assert.deepEqual([table.labelOfDomain('example.org'), table.facts.isTeam], [undefined, true])
})

test('a version comes with the live one and ends when revoked; a link is checked each time', async t => {
  const { addThread, group } = testHosts(t, ['one'])
  const { table, link } = await addThread()
  let isValid = true
  const revoke = shareDecisions(group, {
    findVersion: () => (isValid ? { label: 'one', ...second } : undefined),
    accessTo: async (_, tokens) => (isValid && tokens.includes('token') ? 'linked' : 'needs link'),
    mayRun: async () => true,
    keepsFiles: () => true,
    isIsolated: () => false,
    isServed: () => true,
    hasCertificate: () => true,
    hasTrustedCertificate: () => true,
    challenges: async () => undefined,
  })
  const { findVersion, accessTo } = await openDecisions(link, table)
  const open = (...tokens: string[]) => accessTo('old--one', tokens, { client: '192.0.2.1' })
  assert.equal(findVersion('old--invented'), undefined)
  assert.equal((await findVersion('old--one'))?.root, 'second')
  assert.deepEqual(table.find('one'), firstVersion)
  assert.deepEqual([await open('token'), await open()], ['linked', 'needs link'])
  isValid = false
  assert.equal(await open('token'), 'needs link')
  revoke()
  assert.equal(await findVersion('old--one'), undefined)
})
