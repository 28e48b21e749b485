import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { challengeAlias, withChallenges } from '../../resolver/zone/acme-challenges.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { ChallengeTable } from './challenge-table.ts'
import { DnsChallenges, type NameServer } from './dns-challenges.ts'

const apex = parseName('example.org')
const value = createHash('sha256').update('token.thumbprint').digest('base64url')

/** The edges `a`, `b` and `c` serve a zone in which the owner has a challenge record too. */
function network(others: readonly NameServer[] = []) {
  const state = { now: 0, deafUntil: 0, down: new Set<string>() }
  const text = '@ 60 SOA ns hostmaster 1 3600 600 86400 60\n@ 60 NS ns.example.\n_acme-challenge 60 TXT own\n'
  const zone = createZone(readZone(text, apex).records, apex)
  const answerOf = (address: string, name = '_acme-challenge.example.org'): string[] => {
    const served = withChallenges(zone, { challenges: parent => tables.get(address)?.valuesAt(parent) ?? [] })
    const found = createZoneLookup([served])({ name: parseName(name), type: types.TXT, class: classes.IN })
    assert.equal(found.kind, 'answer')
    return found.records.flatMap(({ data }) => (data.kind === 'text' ? `${Buffer.concat(data.strings)}` : []))
  }
  const peers = ['a', 'b', 'c'] as PeerId[]
  const tables = new Map<string, ChallengeTable>(
    peers.map(peer => [peer, new ChallengeTable(() => state.now)]),
  )
  const create = (self: PeerId): DnsChallenges =>
    new DnsChallenges({
      self,
      suffix: 'example.org',
      table: tables.get(self)!,
      serversOf: () => others.concat(peers.map(peer => ({ address: peer, port: 53, peer }))),
      mayOrder: (host, peer) => ['*.example.org', 'shop.test'].includes(host) && peer !== 'c',
      async send(peer, request) {
        if (peer === 'c' && state.now < state.deafUntil) throw new Fault('net/unreachable', 'no response')
        edges.get(peer)!.receive(request, self)
      },
      query: async ({ address }, name) => (state.down.has(address) ? undefined : answerOf(address, name)),
      now: () => state.now,
      pause: async ms => void (state.now += ms),
    })
  const edges = new Map<string, DnsChallenges>(peers.map(peer => [peer, create(peer)]))
  return {
    state,
    edges,
    tables,
    answerOf,
    publish: () => edges.get('a')!.publish('*.example.org', 'token.thumbprint', false),
  }
}

test('an order waits for the last name server, and the value expires', async () => {
  const { state, answerOf, publish } = network()
  state.deafUntil = 5000
  await publish()
  assert.equal(state.now, 5000)
  for (const edge of 'abc') assert.deepEqual(answerOf(edge), ['own', value])
  state.now += 300_000
  for (const edge of 'abc') assert.deepEqual(answerOf(edge), ['own'])
})

test('the challenge of a host with another provider is at its alias only', async () => {
  const { edges, tables, answerOf } = network()
  await edges.get('a')!.publish('shop.test', 'token.thumbprint', true)
  for (const edge of 'abc') {
    assert.deepEqual(answerOf(edge, challengeAlias('shop.test', 'example.org')), [value])
    assert.deepEqual(tables.get(edge)!.valuesAt(parseName('shop.test')), [])
  }
})

test('a name server that answers without the value is named, and one that is down is skipped', async () => {
  const { state, publish } = network([{ address: 'secondary', port: 53, peer: undefined }])
  await assert.rejects(publish(), /do not answer the DNS-01 challenge: secondary$/)
  state.down.add('secondary')
  await publish()
})

test('a live edge that neither stores the value nor answers stops the order', async () => {
  const { state, publish } = network()
  state.deafUntil = Number.POSITIVE_INFINITY
  state.down.add('c')
  await assert.rejects(publish(), /challenge: c$/)
})

test('a challenge is refused unless its sender may have the key', () => {
  const { edges, answerOf } = network()
  const requests = [
    [`*.example.org ${value}`, 'c'],
    [`*.other.org ${value}`, 'b'],
    [`example.org ${value}`, 'b'],
    [`*.example.org ${value}x`, 'b'],
  ]
  for (const [request, from] of requests)
    assert.throws(() => edges.get('a')!.receive(utf8(request!), from as PeerId), /may not order/)
  assert.deepEqual(answerOf('a'), ['own'])
})
