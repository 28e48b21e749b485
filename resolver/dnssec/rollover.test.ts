// A rollover is correct if every combination of cached data validates: a DS, a DNSKEY set and a signature, each as old
// as its TTL allows.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import {
  advance,
  dsSeen,
  firstKey,
  isRolling,
  type KeyState,
  type Method,
  type Role,
  rollTo,
  type State,
  type Timing,
  usesOf,
} from './rollover.ts'

/** Small times in hours, so that every hour can be checked. */
const timing: Timing = { dnskeyTtlS: 3, zoneTtlMaxS: 5, dsTtlS: 7, propagationS: 1, parentPropagationS: 2 }

interface Moment {
  /** Key tags, here and in the following lists. */
  readonly parent: readonly number[]
  readonly published: readonly number[]
  readonly signsKeys: readonly number[]
  readonly signsZone: readonly number[]
}

interface Play {
  readonly moments: Moment[]
  readonly states: State[][]
}

/**
 * Simulates a rollover hour by hour. The parent publishes the wanted DS after `parentDelay` hours, which is then
 * confirmed.
 */
function play(first: Role[], role: Role, method: Method, parentDelay: number, signEvery = 1): Play {
  const hasZsk = role === 'ksk' && method === 'algorithm'
  let keys: KeyState[] = first.map((role, i) => firstKey(i + 1, role, 0))
  const moments: Moment[] = []
  const states: State[][] = []
  const options: number[][] = []
  let published = keys
  for (let hour = 0; hour < 120; hour++) {
    if (hour === 21) keys = rollTo(keys, { tag: 9, role, method, ...(hasZsk && { zskTag: 10 }) }, hour)
    if (hour % signEvery === 0) {
      keys = advance(keys, timing, hour)
      published = keys
    }
    const tags = (use: 'isPublished' | 'signsKeys' | 'signsZone' | 'isWanted'): number[] =>
      published.filter(key => usesOf(key, published)[use]).map(({ tag }) => tag)
    options.push(tags('isWanted'))
    const parent = options[Math.max(0, hour - parentDelay)]!
    const waiting = keys.find(
      key => (key.state === 'ready' || key.state === 'announced') && key.dsSeenAtS === undefined,
    )
    if (waiting !== undefined && parent.includes(waiting.tag)) keys = dsSeen(keys, hour)
    moments.push({
      parent,
      published: tags('isPublished'),
      signsKeys: tags('signsKeys'),
      signsZone: tags('signsZone'),
    })
    const now = keys.map(({ state }) => state)
    if (`${states.at(-1)}` !== `${now}`) states.push(now)
  }
  return { moments, states }
}

/** Whether a tag belongs to a key of the new algorithm. */
const isNew = (tag: number): boolean => tag >= 9

/** Returns the first combination of cached data that does not validate. */
function brokenMix(moments: readonly Moment[]): string | undefined {
  const oldest = timing.propagationS
  for (let hour = 15; hour < moments.length; hour++) {
    for (let ds = hour - timing.dsTtlS - timing.parentPropagationS + 1; ds <= hour; ds++) {
      for (let keys = hour - timing.dnskeyTtlS - oldest + 1; keys <= hour; keys++) {
        const set = moments[keys]!
        const entry = moments[ds]!.parent.some(
          tag => set.published.includes(tag) && set.signsKeys.includes(tag),
        )
        if (!entry) return `hour ${hour}: DS of ${ds}, keys of ${keys}`
        for (let at = hour - timing.zoneTtlMaxS - oldest + 1; at <= hour; at++) {
          if (!moments[at]!.signsZone.some(tag => set.published.includes(tag)))
            return `hour ${hour}: keys of ${keys}, signatures of ${at}`
        }
      }
    }
  }
  return undefined
}

describe('rollover', () => {
  const rows: { first: Role[]; role: Role; method: Method; states: string }[] = [
    { first: ['ksk', 'zsk'], role: 'zsk', method: 'pre-publish', states: 'published active' },
    {
      first: ['ksk', 'zsk'],
      role: 'ksk',
      method: 'double-signature',
      states: 'published ready active',
    },
    { first: ['ksk', 'zsk'], role: 'ksk', method: 'double-ds', states: 'announced active' },
    { first: ['csk'], role: 'csk', method: 'double-signature', states: 'published ready active' },
    { first: ['csk'], role: 'csk', method: 'algorithm', states: 'signing published ready active' },
    { first: ['ksk', 'zsk'], role: 'ksk', method: 'algorithm', states: 'signing published ready active' },
  ]
  for (const { first, role, method, states } of rows) {
    test(`${role} by ${method}: every combination of cached data validates`, () => {
      for (const parentDelay of [1, 6, 20]) {
        for (const signEvery of [1, 4]) {
          const roll = play(first, role, method, parentDelay, signEvery)
          assert.equal(brokenMix(roll.moments), undefined, `${parentDelay} ${signEvery}`)
          const seen = roll.states
            .map(now => now[first.length])
            .filter(state => state !== undefined && state !== 'generated')
          assert.equal([...new Set(seen)].join(' '), states)
          assert.equal(roll.states.at(-1)![first.indexOf(role)], 'removed')
          assert.deepEqual(roll.moments.at(-1)!.published.includes(9), true)
        }
      }
    })
  }

  test('another algorithm: cached keys always have signatures of their algorithm', () => {
    const { dnskeyTtlS, zoneTtlMaxS, propagationS } = timing
    for (const first of [['csk'], ['ksk', 'zsk']] as Role[][]) {
      const { moments } = play(first, first[0]!, 'algorithm', 6)
      for (let hour = 15; hour < moments.length; hour++) {
        for (let keys = hour - dnskeyTtlS - propagationS + 1; keys <= hour; keys++) {
          for (let at = hour - zoneTtlMaxS - propagationS + 1; at <= hour; at++) {
            const signing = new Set(moments[at]!.signsZone.map(isNew))
            const missing = moments[keys]!.published.filter(tag => !signing.has(isNew(tag)))
            assert.deepEqual(missing, [], `hour ${hour}: keys of ${keys}, signatures of ${at}`)
          }
        }
      }
      assert.deepEqual(moments.at(-1)!.published, first.length === 1 ? [9] : [9, 10])
    }
  })

  test('the check detects a step that comes too early', () => {
    const { moments } = play(['csk'], 'csk', 'double-signature', 1)
    for (const [from, to] of [
      [21, 60],
      [30, 60],
    ]) {
      const hasty = [...moments.slice(0, from), ...moments.slice(to)]
      assert.notEqual(brokenMix(hasty), undefined, `${from}`)
    }
  })

  test('rejects impossible rollovers', () => {
    const keys = [firstKey(1, 'csk', 0)]
    const refused = (action: () => unknown): void =>
      assert.throws(action, error => isFault(error, 'input/invalid'))
    refused(() => rollTo(keys, { tag: 2, role: 'zsk', method: 'pre-publish' }, 1))
    refused(() => rollTo(keys, { tag: 2, role: 'csk', method: 'double-ds' }, 1))
    refused(() => dsSeen(keys, 1))
    const rolling = rollTo(keys, { tag: 2, role: 'csk', method: 'double-signature' }, 1)
    assert(isRolling(rolling, 'csk') && !isRolling(keys, 'csk'))
    refused(() => rollTo(rolling, { tag: 3, role: 'csk', method: 'double-signature' }, 1))
    refused(() => dsSeen(rolling, 1))
  })
})
