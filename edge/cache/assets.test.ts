import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Field } from '../semantics/message.ts'
import { isUncachedAsset } from './assets.ts'

function isCounted(sent: Field[], how: string, control = 'public, max-age=0'): boolean {
  const fields: Field[] = [
    ['Cache-Control', control],
    ['Cache-Status', `inxt; ${how}`],
  ]
  return isUncachedAsset('/a.css', { method: 'GET', fields: sent }, { status: 200, fields })
}

test('an asset without a lifetime is counted for a visitor with a session, also beside an anonymous copy', () => {
  const session: Field[] = [['Cookie', 'sid=1']]
  assert.equal(isCounted(session, 'fwd=uri-miss'), true)
  assert.equal(isCounted(session, 'fwd=vary-miss'), true)
  assert.equal(isCounted(session, 'fwd=uri-miss', 'private'), false)
  assert.equal(isCounted(session, 'fwd=bypass'), false)
  assert.equal(isCounted([], 'fwd=uri-miss; stored'), false)
  assert.equal(isCounted([['X-API-Key', 'k']], 'fwd=uri-miss'), false)
})
