import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { SignedRecord } from '../../records/record.ts'
import { evenPaths, hashedGridKey, Trie, type TrieOptions, unsignedRecord } from '../testing-trie.ts'
import { type QueryEvent, wideQueries } from './query-context.ts'

const tuning = { ...wideQueries, compareIntervalMs: 5000 }

function grow(peers: number, depth: number, more: Partial<TrieOptions> = {}) {
  const trie = new Trie({
    seed: 7,
    paths: evenPaths(peers, depth),
    tuning,
    gridKeyOf: hashedGridKey,
    isCoded: true,
    ...more,
  })
  const targets: QueryEvent[] = []
  trie.onEvent = (_, event) => void targets.push(event)
  return { trie, targets }
}

function store(trie: Trie, record: SignedRecord): void {
  for (const home of trie.responsibleFor(hashedGridKey(record.key))) home.partition.put(record)
}

type EventOf<Kind> = Extract<QueryEvent, { kind: Kind }>
function only<Kind extends QueryEvent['kind']>(targets: QueryEvent[], kind: Kind): EventOf<Kind>[] {
  return targets.filter((event): event is EventOf<Kind> => event.kind === kind)
}

const fastComparisons = { ...wideQueries, compareIntervalMs: 2000 }

describe('look-ups', () => {
  test('find records from every peer in few hops', () => {
    const { trie, targets } = grow(256, 5)
    store(trie, unsignedRecord('name/a', 3))
    for (const peer of trie.peers) trie.do(peer, peer.queries.lookup(peer.index, 'name/a', trie.now))
    trie.run(1000)
    const found = only(targets, 'found')
    assert.equal(found.length, 256)
    assert.ok(found.every(({ outcome, records }) => outcome === 'ok' && records[0]?.sequence === 3))
    assert.ok(found.every(({ hops }) => hops <= 3))
  })

  test('report that no record exists, or that no peer was reached', () => {
    const { trie, targets } = grow(64, 4)
    const asker = trie.peers[0]!
    const key = ['a', 'b', 'c', 'd', 'e', 'f'].find(name => hashedGridKey(name)[0] === '1')!
    trie.do(asker, asker.queries.lookup(1, key, trie.now))
    trie.run(5000)
    for (const { index, reference } of trie.peers) if (reference.path[0] === '1') trie.setUp(index, false)
    trie.do(asker, asker.queries.lookup(2, key, trie.now))
    trie.run(5000)
    assert.deepEqual(
      only(targets, 'found').map(({ id, outcome }) => [id, outcome]),
      [
        [1, 'missing'],
        [2, 'unreachable'],
      ],
    )
  })

  test('avoid silent peers and report them', () => {
    const { trie, targets } = grow(256, 5)
    const record = unsignedRecord('name/b')
    store(trie, record)
    for (const peer of trie.peers) if (peer.index % 3 === 1) trie.setUp(peer.index, false)
    const askers = trie.peers.filter(({ isUp }) => isUp)
    for (const peer of askers) trie.do(peer, peer.queries.lookup(1, record.key, trie.now))
    trie.run(4000)
    const found = only(targets, 'found')
    assert.equal(found.length, askers.length)
    assert.ok(found.every(({ outcome }) => outcome === 'ok'))
    assert.ok(only(targets, 'silent').length > 0)
  })

  test('return the newer record of two nodes, and hide withdrawn records', () => {
    const { trie, targets } = grow(64, 4)
    const key = ['a', 'b', 'c', 'd', 'e', 'f'].find(name => !hashedGridKey(name).startsWith('0000'))!
    const storedBy = trie.responsibleFor(hashedGridKey(key))
    storedBy.forEach((home, i) => void home.partition.put(unsignedRecord(key, i === 0 ? 1 : 2)))
    const asker = trie.peers[0]!
    trie.do(asker, asker.queries.lookup(1, key, trie.now))
    trie.run(1000)
    for (const home of storedBy) home.partition.put({ ...unsignedRecord(key, 3), value: new Uint8Array(0) })
    trie.run(tuning.forwardedTtlMs)
    trie.do(asker, asker.queries.lookup(2, key, trie.now))
    trie.run(1000)
    assert.deepEqual(
      only(targets, 'found').map(({ outcome, records }) => [
        outcome,
        records.map(({ sequence }) => sequence),
      ]),
      [
        ['ok', [2]],
        ['missing', []],
      ],
    )
  })

  test('ignore unexpected answers and answers from other peers', () => {
    const { trie, targets } = grow(64, 4)
    const asker = trie.peers[0]!
    const key = ['a', 'b', 'c', 'd'].find(name => hashedGridKey(name)[0] === '1')!
    const sent: number[] = []
    trie.onSent = (_from, _to, message) => void (message.kind === 'lookup' && sent.push(message.id))
    const liar = trie.peers.find(({ reference }) => reference.path.startsWith('00'))!
    trie.do(asker, asker.queries.lookup(1, key, trie.now))
    const lie = { hops: 0, heldMs: 0, storedBy: [], next: '', partitions: 0, isComplete: true } as const
    for (const id of sent)
      trie.do(
        asker,
        asker.queries.receive(
          { kind: 'answer', id, outcome: 'ok', records: [unsignedRecord(key, 99)], ...lie },
          liar.reference.peer,
          trie.now,
        ),
      )
    trie.run(5000)
    assert.deepEqual(
      only(targets, 'found').map(({ outcome }) => outcome),
      ['missing'],
    )
  })

  test('skip an unreachable peer immediately', () => {
    const { trie, targets } = grow(64, 4)
    const [asker] = trie.peers
    const record = ['a', 'b', 'c', 'd']
      .map(key => unsignedRecord(key))
      .find(({ key }) => hashedGridKey(key)[0] === '1')!
    store(trie, record)
    trie.isCut = () => true
    let last = ''
    trie.onSent = (_from, to, { kind }) => void (kind === 'lookup' && (last = to.reference.peer))
    trie.do(asker!, asker!.queries.lookup(1, record.key, trie.now))
    trie.isCut = () => false
    trie.do(asker!, asker!.queries.peerLost(last, trie.now))
    trie.run(45) // less than the timeout, more than the wait for the second node
    assert.equal(only(targets, 'found')[0]?.outcome, 'ok')
  })

  test('never exceed the frame budget, whichever peers are silent', () => {
    const { trie } = grow(256, 5)
    const asker = trie.peers[0]!
    let frames = 0
    trie.onSent = (_from, _to, message) => void (message.kind === 'lookup' && message.key === 'x' && frames++)
    for (const peer of trie.peers.slice(1)) if (peer.index % 3 > 0) trie.setUp(peer.index, false)
    for (const peer of trie.responsibleFor(hashedGridKey('x')))
      if (peer !== asker) trie.setUp(peer.index, false)
    trie.do(asker, asker.queries.lookup(1, 'x', trie.now))
    trie.run(10_000)
    assert.ok(frames > 5 && frames <= tuning.budget, `${frames}`)
  })

  test("reject the queries of a flooding peer before the peer's own ones", () => {
    const { trie, targets } = grow(64, 4)
    const [countLookup, unknown] = [trie.peers[0]!, trie.peers[1]!.reference.peer]
    const key = ['a', 'b', 'c', 'd'].find(name => hashedGridKey(name)[0] === '1')!
    const hop = {
      kind: 'lookup',
      key,
      matched: 0,
      budget: 512,
      waitMs: 3000,
      isFinal: false,
      isViaReplica: false,
    } as const
    const refused = Array.from({ length: 500 }, (_, id) =>
      countLookup.queries.receive({ ...hop, id }, unknown, trie.now),
    )
      .flat()
      .filter(effect => effect.do === 'send' && effect.message.kind === 'answer')
    assert.equal(refused.length, 500 - 128)
    store(trie, unsignedRecord(key))
    trie.do(countLookup, countLookup.queries.lookup(1, key, trie.now))
    trie.run(1000)
    assert.equal(only(targets, 'found')[0]?.outcome, 'ok')
  })

  test('a peer reports a misrouted query', () => {
    const { trie } = grow(16, 3)
    const [countLookup, asker] = [trie.peers[0]!, trie.peers[1]!]
    const key = ['a', 'b', 'c', 'd'].find(name => hashedGridKey(name)[0] === '1')!
    const lookUp = {
      kind: 'lookup',
      id: 5,
      key,
      matched: 1,
      budget: 9,
      waitMs: 100,
      isFinal: false,
      isViaReplica: false,
    } as const
    const effects = countLookup.queries.receive(lookUp, asker.reference.peer, trie.now)
    assert.ok(effects.length === 1 && effects[0]!.do === 'send' && effects[0]!.message.kind === 'answer')
    assert.equal(effects[0]!.message.outcome, 'misrouted')
  })
})

describe('ranges', () => {
  const bits = (key: string): string => key.slice(1).padEnd(64, '0')
  const key = (i: number): string => `k${i.toString(2).padStart(10, '0')}`
  const range = { from: '001', to: '0111', countMax: 500, isInOrder: false }
  const inside = Array.from({ length: 1024 }, (_, i) => key(i)).filter(
    k => bits(k) >= '001' && bits(k) < '0111',
  )
  const world = (peers: number, depth: number) => {
    const grown = grow(peers, depth, { gridKeyOf: bits })
    for (const { partition, reference } of grown.trie.peers)
      for (let i = 0; i < 1024; i++)
        if (bits(key(i)).startsWith(reference.path)) partition.put(unsignedRecord(key(i)))
    return grown
  }

  test('shower and traversal return the same ordered records, with one request per partition', () => {
    for (const isInOrder of [false, true]) {
      const { trie, targets } = world(128, 6)
      for (const asker of [trie.peers[0]!, trie.peers[20]!, trie.peers[63]!])
        trie.do(asker, asker.queries.range(asker.index, { ...range, isInOrder }, trie.now))
      trie.run(2000)
      const ranged = only(targets, 'ranged')
      assert.equal(ranged.length, 3)
      for (const { isComplete, next, partitions, records } of ranged) {
        assert.deepEqual([isComplete, next, partitions], [true, '', 20])
        assert.deepEqual(
          records.map(record => record.key),
          inside,
        )
      }
    }
  })

  test('a truncated range continues where it stopped', () => {
    for (const isInOrder of [false, true]) {
      const { trie, targets } = world(64, 5)
      const asker = trie.peers[31]!
      const all: string[] = []
      for (let from = range.from, turns = 0; from !== '' && turns < 20; turns++) {
        trie.do(asker, asker.queries.range(turns, { ...range, from, countMax: 50, isInOrder }, trie.now))
        trie.run(2000)
        const last = only(targets, 'ranged').at(-1)!
        assert.ok(last.records.length <= 50)
        all.push(...last.records.map(record => record.key))
        from = last.next
      }
      assert.deepEqual(all, inside)
    }
  })

  test('a dead partition is reported as missing', () => {
    const { trie, targets } = world(64, 5)
    for (const home of trie.responsibleFor(bits('k01011'))) trie.setUp(home.index, false)
    const asker = trie.peers[31]!
    trie.do(asker, asker.queries.range(1, range, trie.now))
    trie.run(10_000)
    const [{ isComplete, partitions, records } = {}] = only(targets, 'ranged')
    assert.equal(isComplete, false)
    assert.equal(partitions, 9)
    assert.equal(records?.length, inside.length - 32)
  })
})

describe('puts', () => {
  test('store a record at all responsible nodes and return these', () => {
    const { trie, targets } = grow(256, 4)
    const asker = trie.peers[3]!
    trie.do(asker, asker.queries.put(9, unsignedRecord('holder/c', 5), trie.now))
    trie.run(500)
    const [stored] = only(targets, 'stored')
    assert.equal(stored?.outcome, 'ok')
    assert.ok(stored.storedBy.length >= 3)
    const storedBy = trie.responsibleFor(hashedGridKey('holder/c'))
    assert.equal(storedBy.length, 16)
    for (const home of storedBy) assert.equal(home.partition.get('holder/c', trie.now)[0]?.sequence, 5)
    for (const [sequence, outcome] of [
      [5, 'known'],
      [4, 'stale'],
    ] as const) {
      targets.length = 0
      trie.do(asker, asker.queries.put(1, unsignedRecord('holder/c', sequence), trie.now))
      trie.run(500)
      assert.equal(only(targets, 'stored')[0]?.outcome, outcome)
    }
  })

  test('reject a frame whose record failed validation', () => {
    const { trie } = grow(5, 0)
    const [countLookup, sender] = [trie.peers[0]!, trie.peers[1]!.reference.peer]
    const hop = { id: 1, matched: 0, budget: 9, waitMs: 100, records: [] } as const
    const effects = [
      ...countLookup.queries.receive({ kind: 'put', ...hop, isViaReplica: false }, sender, trie.now),
      ...countLookup.queries.receive(
        { kind: 'update', id: 2, from: 0, to: 9, records: [] },
        sender,
        trie.now,
      ),
    ]
    assert.deepEqual(
      effects.map(effect => effect.do === 'send' && 'outcome' in effect.message && effect.message.outcome),
      ['refused', 'refused'],
    )
  })

  test('five peers with one partition are replicas of each other', () => {
    const { trie, targets } = grow(5, 0, { tuning: fastComparisons })
    const [one, two] = [trie.peers[0]!, trie.peers[1]!]
    trie.do(one, one.queries.put(1, unsignedRecord('a', 1), trie.now))
    trie.run(100)
    assert.equal(only(targets, 'stored')[0]?.storedBy.length, 3)
    assert.ok(trie.peers.every(({ partition }) => partition.get('a', trie.now).length === 1))
    trie.do(two, two.queries.lookup(2, 'a', trie.now))
    trie.do(two, two.queries.lookup(3, 'b', trie.now))
    trie.run(100)
    assert.deepEqual(
      only(targets, 'found').map(({ hops, outcome }) => [outcome, hops]),
      [
        ['ok', 0],
        ['missing', 1],
      ],
    )
  })

  test('a single peer is responsible for everything', () => {
    const { trie, targets } = grow(1, 0)
    const [one] = trie.peers
    trie.do(one!, one!.queries.put(1, unsignedRecord('a'), trie.now))
    trie.do(one!, one!.queries.lookup(2, 'a', trie.now))
    trie.do(one!, one!.queries.lookup(3, 'b', trie.now))
    assert.deepEqual(
      targets.map(event => ('outcome' in event ? event.outcome : '')),
      ['ok', 'ok', 'missing'],
    )
  })
})

describe('comparisons', () => {
  test('restore all records after a network partition, also with more than one frame of differences', () => {
    const { trie } = grow(6, 0, { tuning: { ...fastComparisons, sliceRecordsMax: 100 } })
    trie.isCut = (from, to) => from % 2 !== to % 2
    const keys = Array.from({ length: 1500 }, (_, i) => `holder/${i}`)
    keys.forEach((key, i) => {
      const peer = trie.peers[i % 6]!
      trie.do(peer, peer.queries.put(i, { ...unsignedRecord(key), value: new Uint8Array(100) }, trie.now))
      if (i % 50 === 0) trie.run(100)
    })
    trie.run(3000)
    assert.equal(trie.peers[0]!.partition.count(''), 750)
    trie.isCut = () => false
    trie.run(120_000)
    for (const { partition } of trie.peers) assert.equal(partition.count(''), 1500)
  })

  test('fill an empty replica', () => {
    const { trie } = grow(5, 0, { tuning: fastComparisons })
    trie.setUp(4, false)
    for (let i = 0; i < 700; i++)
      for (const { index, partition } of trie.peers)
        if (index !== 4) partition.put(unsignedRecord(`holder/${i}`))
    trie.run(60_000)
    trie.setUp(4, true)
    trie.run(8000)
    assert.equal(trie.peers[4]!.partition.count(''), 700)
  })
})

test('a moved peer is found through its address record, which may name a country', () => {
  const { trie, targets } = grow(64, 4)
  const [asker] = trie.peers
  const lost = trie.peers[1]!
  const key = `peer/${lost.reference.peer}`
  const value = Uint8Array.of(1, 10, 9, 8, 7, 1, 2, ...Buffer.from('DE'))
  for (const home of trie.responsibleFor(hashedGridKey(key)))
    home.partition.put({ ...unsignedRecord(key, 1, lost.reference.peer), value })
  const names = Array.from({ length: 400 }, (_, i) => `x${i}`)
  for (const { index, reference } of trie.peers)
    if (reference.path === lost.reference.path) trie.setUp(index, false)
  for (const name of names) trie.do(asker!, asker!.queries.lookup(1, name, trie.now))
  trie.run(10_000)
  assert.ok(
    only(targets, 'moved').some(
      ({ host, peer, port }) => peer === lost.reference.peer && host === '10.9.8.7' && port === 258,
    ),
  )
})
