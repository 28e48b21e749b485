import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { runToEnd } from '../../base/work-in-steps.ts'
import { readChange } from './change.ts'
import { ChangeLog } from './change-log.ts'
import { memoryOfChange, memoryOfChanges } from './memory-of-change.ts'

setFlagsFromString('--expose-gc')
const collect: () => void = runInNewContext('gc')
const setCount = 10_000
const kept: ChangeLog[] = []

function usedBytes(): number {
  collect()
  const { used_heap_size, external_memory } = getHeapStatistics()
  return used_heap_size + external_memory
}

function logOf(type: string, dataOf: (i: number) => string[], perChange: number): ChangeLog {
  const changes = Array.from({ length: setCount / perChange }, (_, part) => {
    const writes = Array.from({ length: perChange }, (_, at) => {
      const i = part * perChange + at
      const after = dataOf(i).map(data => ({ ttlS: 300, data }))
      return { name: `host${i}`, type, before: [], after, seen: [], isWhole: true }
    })
    const body = JSON.stringify({ version: 1, sequence: part + 1, at: 1, by: 'owner', note: '', writes })
    return readChange({ body, signature: Buffer.alloc(66, part).toString('hex') })
  })
  return runToEnd(new ChangeLog({ network: 'test', domain: 'example.com', owner: '' }).withVerified(changes))
}

const address = (i: number, first = 10): string => `${first}.0.${i >> 8}.${i & 255}`
const kinds: [string, string, (i: number) => string[], number][] = [
  ['addresses', 'A', i => [address(i)], 1000],
  ['addresses, each in a change of its own', 'A', i => [address(i)], 1],
  ['sets of four addresses', 'A', i => [10, 11, 12, 13].map(first => address(i, first)), 1000],
  ['aliases within the zone', 'CNAME', i => [`target${i}.example.com.`], 1000],
  ['long texts', 'TXT', i => [`"${i}${'x'.repeat(240)}"`], 1000],
]

for (const [name, ...kind] of kinds)
  test(`the estimate for ${name} is between 0.9 and 2.1 times the real heap`, t => {
    const before = usedBytes()
    kept.push(logOf(...kind))
    const real = (usedBytes() - before) / setCount
    const estimate = memoryOfChanges(kept.at(-1)!.changes.map(({ signed }) => signed)) / setCount
    t.diagnostic(`${Math.round(real)} bytes for each set, estimated as ${Math.round(estimate)}`)
    assert.ok(0.9 * real <= estimate && estimate <= 2.1 * real, `${real} and ${estimate}`)
  })

test('braces in the data of a record count as text', () => {
  const of = (data: string): number => memoryOfChange({ body: JSON.stringify({ data }), signature: '' })
  assert.equal(of('{'.repeat(1000).concat('.')), of('x'.repeat(1001)))
})
