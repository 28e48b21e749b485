import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NameChange } from '../../registry-contract/io/name-history.ts'
import { keyNameOf } from './site-key-name.ts'

const registered = { event: 'NameRegistered', owner: '0xa' } as NameChange
const transferred = { event: 'NameTransferred', from: '0xa', to: '0xb' } as NameChange

test('the first owner of a name keeps the key that commands use', () => {
  assert.equal(keyNameOf('shop.inxt', '0xa', []), 'shop.inxt')
  assert.equal(keyNameOf('shop.inxt', '0xa', [registered, registered]), 'shop.inxt')
})

test('a later owner has another key, after an expiry and after a transfer', () => {
  assert.equal(keyNameOf('shop.inxt', '0xb', [registered]), 'shop.inxt@0xb')
  assert.equal(keyNameOf('shop.inxt', '0xb', [registered, transferred]), 'shop.inxt@0xb')
})
