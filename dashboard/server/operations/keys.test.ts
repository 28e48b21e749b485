import assert from 'node:assert/strict'
import { test } from 'node:test'
import { requireOperation } from '../run-operation.ts'

test('no input for keys, members or secrets names a file, a wallet or a network', () => {
  const rows = [
    ['deployKey.create', { site: 'shop', scopes: [], shown: null }, { file: 'key.json' }],
    ['key.create', { name: 'ci', sites: 'all', scopes: ['publish'] }, { network: { rpc: '' } }],
    ['member.invite', { role: 'edge' }, { server: '127.0.0.2' }],
    ['deny.list', { server: '127.0.0.2' }, { data: 'edge1' }],
    ['member.revokeInvitation', { id: '4e6008b0', shown: { usesLeft: 1 } }, { id: 'invitation.txt' }],
    ['secret.delete', { site: 'shop', key: 'KEY', copies: 1, shown: { at: 1 } }, { wallet: 'other.json' }],
  ] as const
  for (const [name, input, more] of rows) {
    requireOperation({ name, input })
    assert.throws(
      () => requireOperation({ name, input: { ...input, ...more } }),
      { code: 'input/invalid' },
      name,
    )
  }
})

test('a deploy key without a chosen scope asks for no limit', () => {
  const scopesOf = (scopes: string[]) =>
    requireOperation({ name: 'deployKey.create', input: { site: 'shop', scopes, shown: null } }).input.scopes
  assert.equal(scopesOf([]), undefined)
  assert.deepEqual(scopesOf(['logs']), ['logs'])
})
