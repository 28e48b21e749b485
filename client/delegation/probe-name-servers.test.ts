import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Candidate } from './choose-name-servers.ts'
import { workingEdges } from './probe-name-servers.ts'

interface World {
  /** Entries that list only each other, and that no other lists. */
  readonly apart?: readonly number[]
  readonly lapsed?: readonly number[]
  readonly withoutKey?: readonly number[]
}

/** Returns the working ones of `count` long-serving entries, all of which answer. */
async function workingOf(count: number, { apart = [], lapsed = [], withoutKey = [] }: World) {
  const edges = Array.from({ length: count }, (_, i) => i + 1).map(entry => {
    const place = { address: `198.18.${entry}.1`, owner: `${entry}` }
    return { entry, ...place, isLongServing: true, isLapsed: lapsed.includes(entry) } as Candidate
  })
  const isApart = (address: string): boolean => apart.includes(Number(address.split('.')[2]))
  const working = await workingEdges(
    {
      answers: async () => true,
      provesKey: async ({ entry }) => !withoutKey.includes(entry),
      lists: async (server, { address }) => isApart(server) === isApart(address),
    },
    edges,
    () => false,
  )
  return working.map(({ entry }) => entry)
}

test('an edge that no other lists is left out, but the oldest three cannot push the others out', async () => {
  assert.deepEqual(await workingOf(4, { apart: [2] }), [1, 3, 4])
  assert.deepEqual(await workingOf(6, { apart: [1, 2, 3] }), [1, 2, 3, 4, 5, 6])
})

test('a lapsed entry works only if its own key answers at its address', async () => {
  assert.deepEqual(await workingOf(5, { apart: [1, 2], lapsed: [1, 2, 3], withoutKey: [1, 2] }), [3, 4, 5])
})
