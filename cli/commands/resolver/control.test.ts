import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownRecords } from '../../../local-resolver/recursive/local-answers.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { trustText } from './control.ts'

test('`why` calls an unsigned public answer insecure, but not a local record', () => {
  const name = parseName('nas.example')
  const local = ownRecords(name, types.A, new Map([[name, [Uint8Array.of(10, 0, 0, 2)]]]), new Map())!
  assert.equal(trustText(local), 'not needed for a local record')
  assert.equal(trustText({ ...local, source: '192.0.2.1' }), undefined)
  assert.equal(trustText({ ...local, security: 'bogus' }), undefined)
})

test('`why` does not present a block as the result of validation', () => {
  assert.equal(trustText({ security: 'blocked', source: '' }), 'does not apply to a blocked answer')
})
