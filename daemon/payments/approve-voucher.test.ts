import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { requestText } from '../../registry-contract/payments/voucher.ts'
import { requireRequested } from './approve-voucher.ts'

const [owner, operator] = ['11', '22'].map(byte => new Wallet(`0x${byte.repeat(32)}`)) as [Wallet, Wallet]
const edge = { owner: owner.address.toLowerCase(), operatorKey: operator.address.toLowerCase() }
const domain = { chainId: 1, contract: `0x${'5a'.repeat(20)}` }
const voucher = { entry: 1, payee: edge.owner, start: 0, end: 30, bills: [] }

test('the owner and the operator key may ask, for a registered edge and on the chain that they signed for', () => {
  const refused = { code: 'payment/refused' }
  for (const wallet of [owner, operator]) {
    const request = { peerKey: '', voucher, signature: wallet.signMessageSync(requestText(domain, voucher)) }
    assert.doesNotThrow(() => requireRequested(request, domain, edge))
    assert.throws(() => requireRequested(request, { ...domain, chainId: 10 }, edge), refused)
    assert.throws(() => requireRequested(request, domain, undefined), refused)
  }
  assert.throws(() => requireRequested({ peerKey: '', voucher }, domain, undefined), refused)
})
