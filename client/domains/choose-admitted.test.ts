import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromHex } from '../../base/bytes.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { edited, logWith } from '../../resolver/changes/testing-changes.ts'
import { at, keyOf, registryOf } from '../edges/testing-keys.ts'
import { admittedAmong, type StoredList, storedListOf } from './choose-admitted.ts'

const none: StoredList = { addresses: [], items: [], recipients: [] }
const [addresses, keys] = [[1, 2].map(at), [1, 2].map(keyOf)]
const keyed: StoredList = { addresses, items: keys, recipients: keys }
const released: StoredList = { addresses, items: addresses, recipients: keys }
const quiet = (): void => {}

test('typed addresses become the keys that answer there, and stay for release 0.7.0', () => {
  const registry = registryOf({ 1: 1, 2: 2, 3: 2 }, [3])
  assert.deepEqual(admittedAmong(registry, addresses, none, quiet), { edges: addresses, admitted: keys })
  assert.deepEqual(admittedAmong(registry, keys, none, quiet), { edges: addresses, admitted: keys })
  for (const typed of [at(9), keyOf(9)])
    assert.throws(() => admittedAmong(registry, [typed], none, quiet), /no edge is registered/)
})

test('an entry that only claims an address is not admitted by its key', () => {
  const warnings: string[] = []
  const { admitted } = admittedAmong(registryOf({ 3: 2 }, [3]), [at(2)], none, text => warnings.push(text))
  assert.deepEqual(admitted, [at(2)])
  assert.match(`${warnings}`, /No edge proves its key at 192\.0\.2\.2/)
})

for (const [what, stored] of Object.entries({ 'a list of keys': keyed, 'a list of 0.7.0': released })) {
  test(`${what} follows a move, and the next tenant of the address inherits nothing`, () => {
    const registry = registryOf({ 1: 1, 2: 5, 3: 2 })
    const followed = { edges: [at(1), at(5)], admitted: keys }
    assert.deepEqual(admittedAmong(registry, undefined, stored, quiet), followed)
    assert.throws(() => admittedAmong(registry, addresses, stored, quiet), /not known to be the one/)
    assert.deepEqual(admittedAmong(registry, [keyOf(3)], stored, quiet).admitted, [keyOf(3)])
  })

  test(`${what} keeps the key, but not the address, of an edge that was abandoned or has left`, () => {
    for (const registry of [registryOf({ 1: 1, 3: 2 }), registryOf({ 1: 1, 2: 2, 3: 2 }, [2])])
      assert.deepEqual(admittedAmong(registry, undefined, stored, quiet), { edges: [at(1)], admitted: keys })
  })
}

test('an edge that was removed together with a change of keys is not admitted again', async () => {
  const sealedFor = (id: string, recipients: readonly string[]) => ({
    id,
    boxes: recipients.map(key => ({ peer: peerIdOf(fromHex(key)!), box: 'AAAA' })),
  })
  const secrets = [sealedFor('new', [keyOf(1)]), sealedFor('inherited', keys)]
  const signing = { ttlS: 3600, keys: ['new', 'inherited'], otherKeys: [], signatures: [], secrets }
  for (const list of [{ edges: [at(1)] }, { edges: [at(1)], admitted: [keyOf(1)] }]) {
    const log = await edited(await logWith(), draft => Object.assign(draft.extras, list, { signing }))
    const next = admittedAmong(registryOf({ 1: 1, 2: 2 }), undefined, storedListOf(log), quiet)
    assert.deepEqual(next, { edges: [at(1)], admitted: [keyOf(1)] })
  }
})
