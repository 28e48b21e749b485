import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { valuesApi } from '../api/values.ts'
import { createValueRoutes } from './value-routes.ts'

const isUnused = async () => false

test('a missing key keeps its error code, but is not called an error in the request', async () => {
  const publishers = { caller: 'publisher', check: () => ({ isValid: () => true }) }
  const empty = { get: async () => undefined }
  const routes = createValueRoutes(
    { publishers, tenures: { keyOf: String } } as never,
    () => empty as never,
    isUnused,
  )
  const request = { params: { name: 'shop' }, body: [utf8('{"key":"a"}')] }
  await assert.rejects(async () => routes[`POST ${valuesApi.get.path}`]!.answer(request as never), {
    code: 'input/invalid',
    meaning: /never stored/,
    hint: /List the keys/,
  })
})

test('a large value is read and written only if the memory for its copies is free', async () => {
  const mib = 1024 * 1024
  const untilMemory = async (bytes: number): Promise<void> => {
    if (bytes > 16 * mib) throw new Fault('function/limited', 'the memory is in use')
  }
  const publishers = { caller: 'publisher', check: () => ({ isValid: () => true }), untilMemory }
  const stored = new Map<string, Uint8Array>([['old', new Uint8Array(8 * mib)]])
  const keys = {
    list: async () => ({ keys: [] }),
    get: async (key: string) => ({ value: stored.get(key) }),
    put: async (key: string, value: Uint8Array) => stored.set(key, value),
  }
  const routes = createValueRoutes(
    { publishers, tenures: { keyOf: String } } as never,
    () => keys as never,
    isUnused,
  )
  let unsentBytes = 0
  function* chunks(json: object): Generator<Uint8Array> {
    const bytes = utf8(JSON.stringify(json))
    for (unsentBytes = bytes.length; unsentBytes > 0; unsentBytes -= Math.min(unsentBytes, 65_536))
      yield bytes.subarray(-unsentBytes).subarray(0, 65_536)
  }
  const ask = async ({ path }: { path: string }, json: object) =>
    routes[`POST ${path}`]!.answer({ params: { name: 'shop' }, body: chunks(json) } as never)
  const encoded = (bytes: number): string => Buffer.alloc(bytes, 'value').toString('base64')
  const refusal = { code: 'function/limited' }

  await ask(valuesApi.put, { key: 'small', value: encoded(2 * mib) })
  assert.deepEqual(await ask(valuesApi.get, { key: 'small' }), {
    status: 200,
    json: { value: encoded(2 * mib) },
  })
  await assert.rejects(ask(valuesApi.put, { key: 'large', value: encoded(8 * mib) }), refusal)
  assert.equal(unsentBytes, 0, 'the client can finish its request, and read the refusal')
  assert.deepEqual([...stored.keys()], ['old', 'small'])
  await assert.rejects(ask(valuesApi.get, { key: 'old' }), refusal)
})
