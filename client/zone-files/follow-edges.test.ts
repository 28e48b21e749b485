import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { type EdgeRecord, edgeRecordsOf } from '../../resolver/zone/edge-records.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import type { RegisteredKeys } from '../edges/registered-keys.ts'
import { at, keyOf, registryOf } from '../edges/testing-keys.ts'
import { followEdges } from './follow-edges.ts'
import { admit, parseEdges, withAddresses } from './presign-addresses.ts'

const apex = parseName('example.com')
const own = readZone('@ 60 SOA ns hostmaster 1 3600 600 86400 0\n@ 60 NS ns\n', apex).records
const file = [{ ipv4: at(1) }, { ipv4: at(2) }]

function publish(registry: RegisteredKeys, before: readonly EdgeRecord[] = [], edges: object[] = file) {
  const followed = followEdges(parseEdges(JSON.stringify(edges), 'file'), before, registry, () => {})
  const admitted = admit(parseEdges(JSON.stringify(followed), 'file'), {}, apex)
  return edgeRecordsOf(createZone(withAddresses(own, apex, admitted), apex))
}

test('the same file signs the new address of an edge, and never that of the next tenant', () => {
  const [one, two] = [1, 2].map(n => ({ key: keyOf(n), address: at(n), listed: at(n) }))
  const first = publish(registryOf({ 1: 1, 2: 2 }))
  assert.deepEqual(first, [one, two])
  const moved = publish(registryOf({ 1: 1, 2: 5, 3: 2 }), first)
  assert.deepEqual(moved, [one, { ...two, address: at(5) }])
  const registry = registryOf({ 1: 1, 3: 2 })
  const left = publish(registry, moved)
  assert.deepEqual(left, [one, { ...two, address: undefined }])
  assert.deepEqual(publish(registry, left), left)
  const chosen = publish(registry, left, [file[0]!, { ...file[1], key: keyOf(3) }])
  assert.deepEqual(chosen, [one, { ...two, key: keyOf(3) }])
  assert.throws(() => publish(registryOf({ 3: 2 }), first), /none of the admitted edges has an address/)
})
