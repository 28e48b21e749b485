import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { CertificateOffers } from './certificate-offers.ts'

test('each edge gets each certificate once, also after an absence or a refusal', async () => {
  const certificates = [...'abcdefg'].map(host => ({ host }))
  const asked = new Map<string, string>()
  let isFirstRound = true
  const offers = new CertificateOffers({
    peersOf: () => ['present', 'away', 'refusing'],
    async send(peer, host) {
      asked.set(peer, (asked.get(peer) ?? '') + host)
      if (isFirstRound && peer === 'away') throw new Fault('net/unreachable', 'no answer')
      if (isFirstRound && peer === 'refusing' && host === 'a')
        throw new Fault('certificate/refused', 'not yet')
    },
  })
  const round = async (): Promise<object> => {
    asked.clear()
    await offers.offer(certificates)
    isFirstRound = false
    return Object.fromEntries(asked)
  }
  assert.deepEqual(await round(), { present: 'abcdefg', away: 'a', refusing: 'abcdefg' })
  assert.deepEqual(await round(), { away: 'abcdefg', refusing: 'a' })
  assert.deepEqual(await round(), {})
})

test('an edge that returns from a backup gets what it lacks in one round', async () => {
  const certificates = [...'abcdefg'].map(host => ({ host }))
  const held = new Set('abcdefg')
  let peers = ['edge']
  const offers = new CertificateOffers({
    peersOf: () => peers,
    send: async (_, host) => held.add(host),
  })
  await offers.offer(certificates)
  peers = []
  await offers.offer(certificates)
  held.delete('g')
  peers = ['edge']
  await offers.offer(certificates)
  assert.ok(held.has('g'))
})
