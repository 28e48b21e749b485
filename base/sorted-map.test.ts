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

test('a copy follows a map by patches, and a small change has a small patch', () => {
  const random = seededRandom(2)
  let [map, copy] = [new SortedMap<number>(), new SortedMap<number>()]
  const follow = (next: SortedMap<number>): number => {
    const patch = structuredClone(next.patchFrom(map))
    map = next
    copy = copy.patched(patch)
    assert.deepEqual([...copy.values()], [...map.values()])
    return JSON.stringify(patch).length
  }
  for (const removedShare of [0, 0.3, 1, 0]) {
    for (const count of [1, 40, 9000, 0, 3]) {
      let next = map
      for (let i = 0; i < count; i++)
        next = next.with(`${Math.floor(random.next() * 3000)}`, random.next() < removedShare ? undefined : i)
      follow(next)
    }
  }
  assert.ok(follow(map.with('15', -1)) < JSON.stringify(map.patchFrom(undefined)).length / 20)
  follow(new SortedMap<number>().with('unrelated', 1))
})
