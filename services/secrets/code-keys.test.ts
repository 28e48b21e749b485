import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { codeKeyBytes, keyIdOf } from '../../content/private-files.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { ReplicatedValues } from '../key-value/replicated-values.ts'
import { TestStores } from '../key-value/testing-edges.ts'
import { spaceOf } from '../key-value/value-spaces.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { ann } from '../testing-host.ts'
import { codeKeyRoutes, readCodeKey } from './code-keys.ts'

test('a key counts as lost only when every replica has answered', async () => {
  const network = new TestStores()
  network.owners.set('shop', ann)
  const { values, host } = await network.open(1)
  const owners = new Map<string, string>()
  const holder = await network.open(2, { owners })
  const tenure = host.tenures.keyOf('shop')
  const key = new Uint8Array(codeKeyBytes).fill(7)
  const stored = { value: key, version: 1, metadata: undefined, expiresAt: undefined }
  await holder.store.put(spaceOf(tenure, 'code-keys'), keyIdOf(key), stored)
  await assert.rejects(readCodeKey(values, tenure, keyIdOf(key)), { code: 'function/limited' })
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const routes = codeKeyRoutes(Object.assign(host, { publishers }), values)
  const has = (id: string) => callRoute(routes, publisherApi.hasCodeKey, { params: { id } })
  await assert.rejects(has(keyIdOf(key)), { code: 'net/unreachable' })
  owners.set('shop', ann)
  assert.deepEqual(await has(keyIdOf(key)), { isStored: true })
  assert.deepEqual(await has(keyIdOf(new Uint8Array(codeKeyBytes))), { isStored: false })
  assert.deepEqual([...(await readCodeKey(values, tenure, keyIdOf(key)))], [...key])
  await assert.rejects(readCodeKey(values, tenure, 'other'), { code: 'function/failed' })
})

test('an edge that learns of its exclusion while it waits for a key passes the request on', async () => {
  let refusals = 0
  const values = new ReplicatedValues({
    store: await new TestStores().disk(1),
    self: 'excluded',
    edgesOf: () => (refusals < 2 ? ['home', 'excluded'] : ['home']),
    now: () => 1000 * refusals,
    async ask() {
      refusals++
      throw new Fault('net/unreachable', 'the home refuses')
    },
  })
  await assert.rejects(readCodeKey(values, 'shop', 'id'), { code: 'function/unavailable' })
})
