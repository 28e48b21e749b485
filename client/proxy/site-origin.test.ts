import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { parseProfile } from '../network/network-profile.ts'
import { warnOfSecrets } from './site-origin.ts'

test('a wallet that asks before it signs is not asked for the sake of a warning', async t => {
  const { rpc, addresses, wallet, stop } = await startDevchain()
  t.after(stop)
  const profile = { version: 1, suffix: addresses.suffix, addresses, rpc: rpc.url, edges: [] }
  const network = parseProfile(JSON.stringify(profile), 'the profile')
  const rules = JSON.stringify({ access: [{ path: '/*', passwordSecret: 'DOOR' }] })
  for (const signsUnasked of [false, true]) {
    const own = await wallet(1)
    const sign = t.mock.fn(own.sign)
    const warnings: string[] = []
    const openWallet = async () => ({ ...own, sign, signsUnasked })
    await warnOfSecrets({ network, site: 'shop', openWallet, onWarning: text => warnings.push(text) }, rules)
    assert.equal(sign.mock.callCount(), Number(signsUnasked))
    assert.match(`${warnings}`, /secrets are set: DOOR/)
  }
})
