import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createHonesty } from './healthy-replicas.ts'
import type { Published, TestedEdge } from './network.ts'

test('a version without a healthy provider is reported with the problem of each edge', async () => {
  const edges = [1, 2, 3, 4, 5].map(number => ({ number }) as TestedEdge)
  const site = (name: string, ...roots: string[]) => {
    const replicas = roots.map(root => ({ root, blocks: [] }))
    return { name, replicas: () => replicas } as unknown as Published
  }
  const damaged = new Set<TestedEdge>()
  const faults = new Map([[edges[3], 'freeze']])
  const honesty = createHonesty({
    edges,
    sites: [site('one', 'root-a'), site('two', 'root-a', 'root-b')],
    liars: [2],
    disks: { isSound: async (edge: TestedEdge) => !damaged.has(edge) } as never,
    suffers: edge => faults.get(edge),
    heldBy: async ({ number }) => (number === 3 ? undefined : ['root-a']),
  })
  assert.deepEqual(await honesty.dependOn(edges[0]!), [
    'two root-b (2 lies, 3 does not answer, 4 freeze, 5 lacks it)',
  ])
  damaged.add(edges[4]!)
  honesty.returned(edges[0]!)
  assert.deepEqual(
    (await honesty.dependOn(edges[1]!))[0],
    'one root-a (1 is just back, 3 does not answer, 4 freeze, 5 has damaged blocks)',
  )
})
