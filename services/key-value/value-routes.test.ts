import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { valuesApi } from './api/values.ts'
import { createValueRoutes } from './value-routes.ts'

test('a missing key keeps its error code, but is not called an error in the request', async () => {
  const publishers = { caller: 'publisher', check: () => ({ isValid: () => true }) }
  const empty = { get: async () => undefined }
  const routes = createValueRoutes({ publishers, tenures: { keyOf: String } } as never, () => empty as never)
  const request = { params: { name: 'shop' }, body: [utf8('{"key":"a"}')] }
  await assert.rejects(async () => routes[`POST ${valuesApi.get.path}`]!.answer(request as never), {
    code: 'input/invalid',
    meaning: /never stored/,
    hint: /List the keys/,
  })
})
