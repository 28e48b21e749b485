import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers'
import { decodePassword, encodePassword, passwordText } from './redis-password.ts'

test('a password names its signer and its end, and is for one site', async () => {
  const wallet = new Wallet(`0x${'11'.repeat(32)}`)
  const untilAt = Date.UTC(2027, 2, 1)
  const password = encodePassword(untilAt, await wallet.signMessage(passwordText('mysite', untilAt)))
  const signer = wallet.address.toLowerCase()
  assert.deepEqual(decodePassword('mysite', password), { signer, untilAt })
  assert.notEqual(decodePassword('other', password)?.signer, signer)
  const later = password.replace(/^[^.]+/, ((untilAt + 1e9) / 1000).toString(36))
  assert.notEqual(decodePassword('mysite', later)?.signer, signer)
  for (const wrong of ['', 'x', `zzzzzzzz.${'A'.repeat(87)}`, `${password}A`])
    assert.equal(decodePassword('mysite', wrong), undefined)
  assert.equal(decodePassword('my\nsite', password), undefined)
})
