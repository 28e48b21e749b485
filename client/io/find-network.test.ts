import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { formatKeyToken } from '../../registry-contract/signed/key-token.ts'
import { walletFileOf } from './find-network.ts'

test('a token in place of a wallet file is refused, and not quoted', () => {
  assert.equal(walletFileOf({ wallet: 'inxtk1_ci.txt' }), 'inxtk1_ci.txt')
  assert.throws(() => walletFileOf({ wallet: formatKeyToken(randomBytes(32), 'inxt') }), {
    message: '--wallet takes a file, and not the token of a key',
  })
})
