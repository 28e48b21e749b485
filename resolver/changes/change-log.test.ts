import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom, shuffle } from '../../base/random.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { type Change, readChange } from './change.ts'
import { keyAuthor } from './change-key.ts'
import { ChangeLog } from './change-log.ts'
import { Draft } from './draft.ts'
import { adding, changeOf, dataAt, edited, logWith, withChanges } from './testing-changes.ts'

const key = keyAuthor(new Uint8Array(32).fill(7))
const granting = (draft: Draft): void => {
  draft.extras.grant = { id: key.by, name: 'acme', names: ['_acme*'], types: ['TXT'], boxes: [] }
}

test('changes on two sides of a partition both apply', async () => {
  const log = await logWith('www A 192.0.2.1', 'www A 192.0.2.2')
  const added = await changeOf(log, adding('www A 192.0.2.3'))
  const removed = await changeOf(log, draft => draft.remove('www', 'A', '192.0.2.1'))
  for (const merged of [withChanges(withChanges(log, added), removed), withChanges(log, removed, added)])
    assert.deepEqual(dataAt(merged, 'www', 'A'), ['192.0.2.2', '192.0.2.3'])
})

test('a new change conflicts only with an unseen change of the same set', async () => {
  const log = await logWith('www A 192.0.2.1')
  const later = await edited(log, adding('www A 192.0.2.2'))
  assert.equal(runToEnd(later.conflictOf(await changeOf(log, adding('www A 192.0.2.3')))), 'www A')
  assert.equal(runToEnd(later.conflictOf(await changeOf(log, adding('api A 192.0.2.3')))), undefined)
})

test('a change conflicts with an unseen one that would make it void or the zone invalid', async () => {
  const log = await logWith()
  const complete = await edited(await edited(log, adding('a TXT 1')), draft => {
    adding('b TXT 2')(draft)
    draft.extras.isComplete = true
  })
  const behind = await changeOf(log, adding('c TXT 3'))
  assert.deepEqual(dataAt(withChanges(complete, behind), 'c', 'TXT'), [])
  assert.equal(runToEnd(complete.conflictOf(behind)), 'the zone')
  const aliased = await edited(log, adding('c CNAME other.example.'))
  assert.equal(runToEnd(aliased.conflictOf(behind)), 'c')
  assert.equal(
    runToEnd((await edited(log, granting)).conflictOf(await changeOf(log, granting))),
    'the key acme',
  )
})

test('three edges agree after random changes and exchanges', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = seededRandom(seed)
    const pick = (count: number): number => Math.floor(random.next() * count)
    const edges: ChangeLog[] = Array(3).fill(await logWith())
    for (let step = 0; step < 40; step++) {
      const [at, name, entry] = [pick(3), `h${pick(2)}`, { ttlS: 60, data: `192.0.2.${step}` }]
      const edits = [
        (draft: Draft) => draft.add(name, 'A', entry),
        (draft: Draft) => draft.replace({ name, type: 'A', entries: [entry] }),
        (draft: Draft) =>
          draft.edit({ name, type: 'A', entries: [...draft.entriesOf(name, 'A').slice(1), entry] }),
      ]
      edges[at] = await edited(edges[at]!, edits[pick(3)]!)
      if (pick(3) === 0) edges[at] = withChanges(edges[at]!, ...shuffle(random, [...edges[pick(3)]!.changes]))
    }
    for (const at of [0, 1, 2, 0, 1])
      edges[at] = withChanges(edges[at]!, ...edges.flatMap(log => log.changes))
    const zones = edges.map(log => [log.digest, dataAt(log, 'h0', 'A'), dataAt(log, 'h1', 'A')])
    assert.deepEqual(zones, [zones[0], zones[0], zones[0]], `seed ${seed}`)
  }
})

test('a log forgets old changes, and sending them again rolls nothing back', async () => {
  let log = await logWith()
  const all: Change[] = []
  for (let i = 0; i < 150; i++) {
    const entries = [{ ttlS: 60, data: `192.0.2.${i}` }]
    all.push(await changeOf(log, draft => draft.replace({ name: 'home', type: 'A', entries })))
    log = withChanges(log, all.at(-1)!)
  }
  assert.equal(log.changes.length, 101)
  for (const old of [all[0]!, all[40]!, all[148]!]) assert.equal(withChanges(log, old), log)
  assert.deepEqual(dataAt(log, 'home', 'A'), ['192.0.2.149'])
})

test('a change that is too large comes in parts, of which the last makes the zone', async () => {
  const { id } = await logWith()
  const draft = new Draft(new ChangeLog(id))
  const entries = [{ ttlS: 60, data: `"${'x'.repeat(250)}" `.repeat(40).trim() }]
  draft.add('@', 'SOA', { ttlS: 60, data: 'example.com. hostmaster.example.com. 0 60 60 60 60' })
  for (let i = 0; i < 220; i++) draft.replace({ name: `h${i}`, type: 'TXT', entries })
  draft.extras.edges = 'all'
  let log = draft.log
  const states = runToEnd(draft.bodies({ author: { by: 'owner' }, note: 'import', date: 1 })).map(body => {
    const change = readChange({ body, signature: '' })
    assert.equal(runToEnd(log.conflictOf(change)), undefined)
    log = runToEnd(log.withVerified([change]))
    return log.hasZone || log.settings.edges !== undefined
  })
  assert.deepEqual(states, [false, false, false, false, true])
  assert.equal(log.recordSets().length, 221)
})

test('a forged change is refused, and so is one for another domain', async () => {
  const log = await logWith()
  const { signed } = await changeOf(log, adding('www TXT 192.0.2.1'))
  const forged = { ...signed, body: signed.body.replace('192.0.2.1', '192.0.2.6') }
  assert.throws(() => withChanges(log, { signed: forged }), { code: 'access/denied' })
  const other = new ChangeLog({ ...log.id, domain: 'example.org' })
  assert.throws(() => withChanges(other, { signed }), { code: 'access/denied' })
})

test('a key changes only its names and types', async () => {
  const log = await edited(await logWith(), granting)
  assert.deepEqual(dataAt(await edited(log, adding('_acme.www TXT a'), key), '_acme.www', 'TXT'), ['"a"'])
  for (const edit of [adding('www TXT a'), adding('_acme A 192.0.2.1'), granting])
    await assert.rejects(changeOf(log, edit, key), { code: 'access/denied' })
})

test('a revocation keeps the changes that the owner knew, and no others', async () => {
  const known = await edited(await edited(await logWith(), granting), adding('_acme TXT known'), key)
  const late = await changeOf(known, adding('_acme TXT late'), key)
  const revocation = await changeOf(known, draft => {
    draft.extras.revoke = { id: key.by, kept: known.ids() }
  })
  for (const [first, second] of [
    [late, revocation],
    [revocation, late],
  ])
    assert.deepEqual(dataAt(withChanges(withChanges(known, first!), second!), '_acme', 'TXT'), ['"known"'])
})

for (const line of [
  '@ CNAME other.example.',
  'www CNAME other.example.',
  'www SITE blog',
  '@ NS ns.example.',
]) {
  test(`a draft with "${line}" is refused`, async () => {
    await assert.rejects(changeOf(await logWith('www A 192.0.2.1'), adding(line)), { code: 'input/invalid' })
  })
}
