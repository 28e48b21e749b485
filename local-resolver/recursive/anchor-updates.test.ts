import assert from 'node:assert/strict'
import { test } from 'node:test'
import { algorithms } from '../../resolver/dnssec/algorithms.ts'
import {
  digestTypes,
  dnskeyBytes,
  dsBytes,
  keyTag,
  type SigningKey,
  signingKey,
} from '../../resolver/dnssec/dnskey.ts'
import { signSet } from '../../resolver/dnssec/rrsig.ts'
import { types } from '../../resolver/wire/codes.ts'
import { rootName } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { type AnchorState, followAnchors } from './anchor-updates.ts'

const startedAt = Date.UTC(2026, 5, 1)
const dayMs = 86_400_000
const keyOf = (fill: number): SigningKey =>
  signingKey(rootName, true, algorithms.ECDSAP256SHA256, new Uint8Array(32).fill(fill))
const [old, next, stray] = [keyOf(1), keyOf(2), keyOf(3)]
const anchorOf = (key: SigningKey) => ({ zone: rootName, ds: dsBytes(key, digestTypes.SHA256) })

function revoked(key: SigningKey): SigningKey {
  const flags = key.flags | 0x80
  return { ...key, flags, tag: keyTag(dnskeyBytes({ ...key, flags })) }
}

function setOf(keys: readonly SigningKey[], signers: readonly SigningKey[], at: number): Rrset {
  const data = keys.map(key => ({ kind: 'raw' as const, bytes: dnskeyBytes(key) }))
  const set = { name: rootName, type: types.DNSKEY, ttlS: 3600, data }
  const validity = { inceptionAtS: at / 1000 - 3600, expirationAtS: at / 1000 + 86_400 }
  return { ...set, signatures: signers.map(key => signSet(set, key, validity)) }
}

test('a new key is trusted after 30 days, and one that revokes itself no more', () => {
  const updates = followAnchors([anchorOf(old)])
  let state: AnchorState | undefined
  const see = (day: number, keys: readonly SigningKey[], signers = [old]) => {
    const at = startedAt + day * dayMs
    state = updates.observe(rootName, setOf(keys, signers, at), at) ?? state
    return updates.anchors
  }
  assert.deepEqual(see(0, [old, next, stray]), [anchorOf(old)])
  assert.deepEqual(see(20, [old, next]), [anchorOf(old)], 'a key that disappears starts anew')
  assert.deepEqual(see(29, [old, next, stray]), [anchorOf(old)])
  assert.deepEqual(see(30, [old, next, stray]), [anchorOf(old), anchorOf(next)])
  // Somebody else's signature revokes nothing.
  assert.deepEqual(see(31, [revoked(old), next], [next]), [anchorOf(old), anchorOf(next)])
  assert.deepEqual(see(31, [revoked(old), next], [next, revoked(old)]), [anchorOf(next)])
  const saved = JSON.parse(JSON.stringify(state)) as unknown
  assert.deepEqual(followAnchors([anchorOf(old)], saved).anchors, [anchorOf(next)])
  assert.deepEqual(followAnchors([anchorOf(stray)], saved).anchors, [anchorOf(stray)], 'of other anchors')
  assert.deepEqual(followAnchors([anchorOf(old)], { keys: [7] }).anchors, [anchorOf(old)])
})
