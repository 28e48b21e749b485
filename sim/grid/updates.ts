// Updates: a new record is distributed to all replicas of a partition, most of which are offline (P-Grid, Datta
// 2003 §5), with real query state machines.
//
// Updates and their acknowledgements are counted per replica that was online at the start. No peer knows which
// replicas are online, and 5 % of them leave each second. Coverage refers to the replicas online at the end.

import { seededRandom, shuffle } from '../../base/random.ts'
import { wideQueries } from '../../overlay/pgrid/queries/query-context.ts'
import { evenPaths, hashedGridKey, Trie, unsignedRecord } from '../../overlay/pgrid/testing-trie.ts'
import { type Figure, quantile } from '../scenario.ts'
import type { Section } from './section.ts'

const still = { ...wideQueries, compareIntervalMs: 1e12, newReplicasMax: 0, popularityIntervalMs: 1e12 }
const key = 'name/a'

export const updates: Section = {
  name: 'updates',
  description: 'A record is distributed to replicas of which an unknown 30 % or 10 % are online.',
  simulate(seed, size) {
    const count = size === 'small' ? 200 : 1000
    const third = simulate(seed, count, 0.3)
    const tenth = simulate(seed, count, 0.1)
    const all = simulate(seed, count, 1)
    const figures: Figure[] = [
      { name: '30 % online: coverage, %', value: third.coverage, min: 99, max: 100, paper: '99.3 (re-run)' },
      {
        name: '30 % online: frames per replica',
        value: third.frames,
        min: 1,
        max: 15.3,
        paper: '15.3 (re-run)',
      },
      { name: '30 % online: seconds to 99 %', value: third.seconds, min: 0, max: 20 },
      { name: '10 % online: coverage, %', value: tenth.coverage, min: 98, max: 100, paper: '98.0 (re-run)' },
      {
        name: '10 % online: frames per replica',
        value: tenth.frames,
        min: 1,
        max: 35.3,
        paper: '35.3 (re-run)',
      },
      { name: '10 % online: seconds to 99 %', value: tenth.seconds, min: 0, max: 60 },
      { name: 'all online: frames per replica', value: all.frames, min: 1, max: 3 },
      { name: 'all online: seconds to 99 %', value: all.seconds, min: 0, max: 5 },
    ]
    return { figures }
  },
}

function simulate(seed: number, count: number, onlineShare: number) {
  const trie = new Trie({
    seed,
    paths: evenPaths(count, 0),
    tuning: still,
    gridKeyOf: hashedGridKey,
    rttMs: (a, b) => 40 + ((a * 31 + b * 31) % 160),
    noticeMs: 1e12,
  })
  const random = seededRandom(seed + 1)
  const order = shuffle(random, [...trie.peers.keys()])
  const online = order.slice(0, Math.round(count * onlineShare))
  for (const index of order.slice(online.length)) trie.setUp(index, false)
  const startAt = trie.now
  const tookMs: number[] = []
  let frames = 0
  trie.onSent = (_from, _to, { kind }) => void ((kind === 'update' || kind === 'update-ack') && frames++)
  const first = trie.peers[online[0]!]!
  trie.do(first, first.queries.put(1, unsignedRecord(key, seed), trie.now))
  const targets = new Set<number>()
  for (let ms = 0; ms < 120_000; ms += 100) {
    trie.run(100)
    for (const index of online)
      if (!targets.has(index) && trie.peers[index]!.partition.get(key, trie.now).length > 0) {
        targets.add(index)
        tookMs.push(trie.now - startAt)
      }
    if (ms % 1000 === 0 && onlineShare < 1 && targets.size < online.length)
      for (const index of online.slice(1)) {
        const isLeaving = random.next() < 0.05
        if (isLeaving && trie.peers[index]!.isUp) trie.setUp(index, false)
      }
  }
  const left = online.filter(index => trie.peers[index]!.isUp)
  return {
    coverage: (100 * left.filter(index => targets.has(index)).length) / left.length,
    frames: frames / online.length,
    seconds: quantile(tookMs, 0.99) / 1000,
  }
}
