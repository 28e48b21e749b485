import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyOfPeer } from '../../../client/edges/registered-keys.ts'
import { freshIdentity } from '../../../overlay/io/testing-identity.ts'
import { requireTrustedHolders } from './choose-machines.ts'

test('a new version is not encrypted for a removed edge that still has the volumes', async () => {
  const peers = [(await freshIdentity()).id, (await freshIdentity()).id]
  const keys = peers.map(keyOfPeer)
  requireTrustedHolders(peers, { name: 'shop', trusted: keys })
  requireTrustedHolders(peers, { name: 'shop', trusted: undefined })
  assert.throws(
    () => requireTrustedHolders(peers, { name: 'shop', trusted: keys.slice(0, 1) }),
    new RegExp(`does not trust: ${keys[1]}`),
  )
})
