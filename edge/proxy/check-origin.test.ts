import assert from 'node:assert/strict'
import { test } from 'node:test'
import { failing, notChecked } from '../../base/health-checks/check-results.ts'
import { realClock } from '../../base/io/clock.ts'
import { failureOf } from '../io/origin/origin-connector.ts'
import { checkOrigin } from './check-origin.ts'
import type { OriginFailure } from './origin-messages.ts'

function resultOf(outcome: OriginFailure) {
  const origin = { name: 'http://origin.example', request: async () => outcome }
  return checkOrigin(origin, { protocol: 'http', timeoutS: 5 }, { fields: [] }, realClock.after)
}

function connectFailure(code: string): OriginFailure {
  return failureOf(
    Object.assign(new Error(`connect ${code} 192.0.2.1:80`), { code, syscall: 'connect' }),
    false,
  )
}

test('a closed port fails the check, but a shortage at the edge does not', async () => {
  assert.partialDeepStrictEqual(await resultOf(connectFailure('ECONNREFUSED')), failing('its port is closed'))
  assert.deepEqual(await resultOf(connectFailure('EMFILE')), notChecked('the edge cannot open a connection'))
})

test('a refusal fails the check only if a secret of the site causes it', async () => {
  assert.deepEqual(await resultOf({ failure: 'refused', what: 'why', isOfSecret: true }), failing('why'))
  assert.deepEqual(await resultOf({ failure: 'refused', what: 'why' }), notChecked('why'))
})
