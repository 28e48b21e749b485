// `INXT_NAMES=1000000 node --test resolver/changes/compaction.test.ts` adds and removes a million names.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { type Change, readChange } from './change.ts'
import { keyAuthor } from './change-key.ts'
import { ChangeLog } from './change-log.ts'
import { keyShares } from './compaction.ts'
import { Draft } from './draft.ts'
import { adding, dataAt, date, edited, logWith } from './testing-changes.ts'

const { by } = keyAuthor(Uint8Array.of(1))
const kib = 1024
const first = await edited(await logWith('owned A 192.0.2.9'), draft => {
  draft.extras.grant = { id: by, name: 'tool', names: ['*'], types: ['*'], boxes: [] }
})
const entry = { ttlS: 60, data: '192.0.2.1' }
const removing = (name: string) => (draft: Draft) => draft.replace({ name, type: 'A', entries: [] })
const namesIn = (log: ChangeLog): string[] =>
  log
    .recordSets()
    .flatMap(set => (set.type === 'A' ? set.name : []))
    .sort()

/** Makes one change each second, without signatures. */
class Edge {
  log = first
  isInStep = true
  peakBytes = 0
  #date = date
  readonly #author
  readonly #bytesMax: number

  constructor(via: string, bytesMax = 32 * kib * kib) {
    this.#author = { by, via }
    this.#bytesMax = bytesMax
  }

  change(edit: (draft: Draft) => void): void {
    const terms = { bytesMax: this.#bytesMax, isInStep: this.isInStep }
    this.#date += 1000
    this.#store(runToEnd(new Draft(this.log).compactionBody(this.#author, terms, this.#date)))
    const draft = new Draft(this.log)
    edit(draft)
    this.#store(runToEnd(draft.body({ author: this.#author, note: 'dynamic update', date: this.#date })))
  }

  churn(names: number): void {
    for (let i = 0; i < names; i++) {
      const name = `preview-${this.#author.via}-${this.log.count}`
      this.change(draft => draft.add(name, 'A', entry))
      this.change(removing(name))
    }
  }

  take(changes: readonly Change[]): void {
    this.log = runToEnd(this.log.withVerified(changes))
    this.peakBytes = Math.max(this.peakBytes, this.log.bytes)
  }

  #store(body: string | undefined): void {
    if (body === undefined) return
    const change = readChange({ body, signature: '' })
    assert.equal(runToEnd(this.log.conflictOf(change)), undefined)
    this.take([change])
  }
}

function join(...edges: readonly Edge[]): void {
  for (const edge of [...edges, ...edges]) edge.take(edges.flatMap(({ log }) => log.changes))
  const read = runToEnd(new ChangeLog(first.id).withVerified(edges[0]!.log.changes))
  for (const { log } of edges)
    assert.deepEqual([log.digest, log.recordSets()], [read.digest, read.recordSets()])
}

test('a key adds and removes names indefinitely, and an edge that was down restores none', t => {
  const names = Number(process.env['INXT_NAMES'] ?? 5000)
  const [edge, away] = [new Edge('a'), new Edge('b')]
  edge.change(adding('stays A 192.0.2.2', '0-0 A 192.0.2.1'))
  away.take(edge.log.changes)
  edge.change(removing('owned'))
  // Each update removes the names of the one before it, so no change is needless as a whole while that one stays.
  const batch = 10
  for (let round = 1; round <= names / batch + 1; round++) {
    edge.change(draft => {
      for (let i = 0; i < batch; i++) {
        removing(`${round - 1}-${i}`)(draft)
        if (round <= names / batch) draft.add(`${round}-${i}`, 'A', entry)
      }
    })
  }
  t.diagnostic(`${names} names, at most ${edge.peakBytes} bytes`)
  assert(edge.peakBytes < 900 * kib, `${edge.peakBytes} bytes`)
  assert.equal(edge.log.loggedSet({ name: '0-0', type: 'A' }), undefined)
  join(edge, away)
  assert.deepEqual(namesIn(away.log), ['stays'])
})

test('a log stays small if one edge adds the names and another removes them', () => {
  const bytesMax = 128 * kib
  const [adder, remover, away] = ['a', 'b', 'c'].map(via => new Edge(via, bytesMax)) as [Edge, Edge, Edge]
  for (let i = 0; i < 600; i++) {
    adder.change(draft => draft.add(`host-${i}`, 'A', entry))
    remover.take(adder.log.changes.slice(-2))
    if (i % 100 === 0) away.take(adder.log.changes)
    remover.change(removing(`host-${i}`))
    adder.take(remover.log.changes.slice(-2))
  }
  assert(adder.peakBytes < keyShares.change * bytesMax, `${adder.peakBytes} bytes`)
  join(adder, remover, away)
  assert.deepEqual(namesIn(away.log), ['owned'])
})

test('the changes on both sides of a long partition apply', () => {
  for (const [left, right] of [
    [200, 0],
    [200, 250],
  ]) {
    const [one, two] = [new Edge('a', 128 * kib), new Edge('b', 128 * kib)]
    one.change(adding('of-one A 192.0.2.1'))
    two.change(adding('of-two A 192.0.2.1'))
    join(one, two)
    one.isInStep = two.isInStep = false
    one.change(removing('of-two'))
    one.change(adding('left A 192.0.2.1', 'both A 192.0.2.1'))
    two.change(removing('of-one'))
    one.churn(left!)
    two.churn(right!)
    two.change(adding('right A 192.0.2.1', 'both A 192.0.2.2'))
    assert(one.log.changes.some(({ compaction }) => compaction?.ended))
    join(one, two)
    for (const edge of [one, two, one]) {
      assert.deepEqual(namesIn(edge.log), ['both', 'left', 'owned', 'right'])
      assert.deepEqual(dataAt(edge.log, 'both', 'A'), ['192.0.2.1', '192.0.2.2'])
      edge.churn(80)
      join(one, two)
    }
  }
})

test('compactions at three edges change no record, whichever old state comes back', () => {
  const random = seededRandom(1)
  const pick = (count: number): number => Math.floor(random.next() * count)
  const edges = ['a', 'b', 'c'].map(via => new Edge(via, 256 * kib))
  const wanted = new Set(['owned'])
  const backups: ChangeLog[] = []
  for (let step = 0; step < 1000; step++) {
    const edge = edges[pick(3)]!
    edge.change(draft => {
      for (const name of new Set([0, 1].map(() => `h${Math.floor(step / 40) + pick(20)}`))) {
        if (!wanted.delete(name)) draft.add(name, 'A', entry)
        else if (pick(2) === 0) draft.remove(name, 'A', entry.data)
        else removing(name)(draft)
        if (draft.entriesOf(name, 'A').length > 0) wanted.add(name)
      }
    })
    for (const other of edges) other.take(edge.log.changes.slice(-2))
    if (step % 100 > 0) continue
    backups.push(edge.log)
    const old = new Edge('d')
    old.log = backups[pick(backups.length)]!
    join(old, ...edges)
    assert.deepEqual(namesIn(old.log), [...wanted].sort(), `step ${step}`)
  }
  assert(edges[0]!.peakBytes < keyShares.change * 256 * kib, `${edges[0]!.peakBytes} bytes`)
})

test('a key whose records fill most of a log can still change it', () => {
  const edge = new Edge('a', 256 * kib)
  for (let i = 0; i < 1000; i++) edge.change(draft => draft.add(`host-${i}`, 'A', entry))
  edge.churn(300)
  assert.equal(namesIn(edge.log).length, 1001)
  assert(edge.peakBytes < keyShares.change * 256 * kib, `${edge.peakBytes} bytes`)
})

test('a log is not compacted early while an edge is down', () => {
  const edge = new Edge('a')
  edge.isInStep = false
  edge.churn(300)
  assert(edge.log.changes.every(({ compaction }) => compaction === undefined))
})

test('a compaction ends no change of another key or of the owner', async () => {
  const other = keyAuthor(Uint8Array.of(2), undefined, 'a')
  const granted = await edited(first, draft => {
    draft.extras.grant = { id: other.by, name: 'other', names: ['*'], types: ['*'], boxes: [] }
  })
  const edge = new Edge('a')
  edge.log = await edited(granted, adding('other A 192.0.2.1'), other)
  edge.change(adding('own A 192.0.2.1'))
  edge.change(draft => {
    draft.extras.compaction = { restated: 2 ** 40, ended: 2 ** 40 }
  })
  assert.deepEqual(namesIn(edge.log), ['other', 'owned'])
})
