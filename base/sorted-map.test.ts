import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from './random.ts'
import { SortedMap } from './sorted-map.ts'

test('every version of a sorted map keeps its entries while the map grows and empties', () => {
  const random = seededRandom(1)
  const anyKey = (): string => Math.floor(random.next() * 3000).toString(7)
  const model = new Map<string, number>()
  const versions: [SortedMap<number>, [string, number][]][] = []
  let map = new SortedMap<number>()
  const put = (key: string, value: number | undefined): void => {
    map = map.with(key, value)
    if (value === undefined) model.delete(key)
    else model.set(key, value)
    if (model.size === 0 || random.next() < 0.003)
      versions.push([map, [...model].sort(([a], [b]) => (a < b ? -1 : 1))])
  }
  for (let step = 0; step < 6000; step++) put(anyKey(), random.next() < 0.2 ? undefined : step)
  for (const key of [...model.keys()]) put(key, undefined)
  for (const [version, entries] of versions) {
    for (const key of ['', '7', ...Array.from({ length: 30 }, anyKey)]) {
      const below = entries.flatMap(([own, value]) => (own.startsWith(key) ? value : []))
      assert.deepEqual(
        [version.get(key), version.atOrBefore(key), version.atOrAfter(key), [...version.values(key)]],
        [
          entries.find(([own]) => own === key)?.[1],
          entries.findLast(([own]) => own <= key),
          entries.find(([own]) => own >= key),
          below,
        ],
      )
    }
  }
})
