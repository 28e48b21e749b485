import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reachedAt, useOwnEdge, visitedAt } from '../../base/io/own-edge.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { ownEdgeOf } from './own-edge.ts'

test('behind NAT and nginx, checks visit nginx, and commands call the edge', () => {
  const edge = { address: '192.0.2.1', listen: '10.0.0.2' }
  const http = { behind: 'nginx', port: 4080, publicPort: 80 }
  useOwnEdge(ownEdgeOf(settingsFrom([{ source: 'test', values: { edge, http } }])))
  assert.deepEqual(visitedAt(edge.address, 80), { host: edge.listen, port: 80 })
  assert.deepEqual(reachedAt(edge.address, 80), { host: edge.listen, port: 4080 })
})
