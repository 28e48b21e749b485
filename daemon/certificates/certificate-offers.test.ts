import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { CertificateOffers } from './certificate-offers.ts'

test('each edge gets each certificate once, a few in a round, also after an absence or a refusal', async () => {
  const certificates = [...'abcdefg'].map(host => ({ host }))
  const asked = new Map<string, string>()
  let isFirstRound = true
  const offers = new CertificateOffers({
    peersOf: () => ['present', 'away', 'refusing'] as PeerId[],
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
  assert.deepEqual(await round(), { present: 'abcde', away: 'a', refusing: 'abcdef' })
  assert.deepEqual(await round(), { present: 'fg', away: 'abcde', refusing: 'ag' })
  assert.deepEqual(await round(), { away: 'fg' })
  assert.deepEqual(await round(), {})
})
