import assert from 'node:assert/strict'
import { test } from 'node:test'
import { privateChainIds } from '../deployment/known-chains.ts'
import { formatInvitation, type Invitation, parseInvitation } from './invitation.ts'

const invitation: Invitation = {
  role: 'edge',
  chainId: privateChainIds.first + 7,
  secret: Uint8Array.from({ length: 16 }, (_, i) => i),
  edges: [1, 2].map(i => ({ address: `192.0.2.${i}`, httpPort: 80 * i, peerKey: `0x${`0${i}`.repeat(32)}` })),
  authority: 'https://acme.example/directory',
  contact: 'mailto:ops@example.org',
}
const text = formatInvitation(invitation)

test('an invitation is one word, which survives the line breaks of a mail', () => {
  assert.match(text, /^inxt1_[\w-]+$/)
  assert.deepEqual(parseInvitation(` ${text.replace(/.{72}/g, '$&\r\n')}\n`), invitation)
})

test('an invitation can name the chain, which those of release 0.3.0 do not', () => {
  const named = { ...invitation, chain: { suffix: 'cdn.example.org', genesis: `0x${'ab'.repeat(16)}` } }
  assert.deepEqual(parseInvitation(formatInvitation(named)), named)
  const later = { ...named, chain: { ...named.chain, newest: { number: 9, hash: `0x${'cd'.repeat(16)}` } } }
  assert.deepEqual(parseInvitation(formatInvitation(later)), later)
  for (const one of [invitation, named, later]) {
    const withNetworks = { ...one, privateNetworks: '10.1.0.0/16,fd00::/8' }
    assert.deepEqual(parseInvitation(formatInvitation(withNetworks)), withNetworks)
  }
})

test('a cut or mistyped invitation is refused without being quoted', () => {
  for (let at = 0; at < text.length - 1; at++) {
    const mistyped = text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1)
    for (const wrong of [text.slice(0, at), mistyped])
      assert.throws(() => parseInvitation(wrong), {
        message: 'the invitation is incomplete or has a wrong character',
      })
  }
})
