import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { createMeter } from '../../base/meter.ts'
import { freshIdentity } from '../../overlay/io/testing-identity.ts'
import { CertificateSharing } from './certificate-sharing.ts'

const host = 'shop.example'
const refused = { code: 'certificate/refused' }

function createWorld() {
  const state = { now: 1_700_000_000_000, hasCertificate: true, lookUps: 0 }
  const admitted = new Set<string>()
  const mayHave = (name: string, peer: string): boolean => name === host && admitted.has(peer)
  const date = () => state.now
  const sharing = new CertificateSharing({
    mayHave,
    date,
    meter: createMeter(),
    perHourMax: 3,
    async find() {
      state.lookUps++
      return state.hasCertificate ? utf8('chain and key') : undefined
    },
  })
  return { state, admitted, sharing }
}

test('only an edge that DNS names for a host gets its key, and the transfer is recorded', async () => {
  const { state, admitted, sharing } = createWorld()
  admitted.add('named')
  await assert.rejects(sharing.give(host, 'other'), /DNS does not list it/)
  await assert.rejects(sharing.give('bank.example', 'named'), refused)
  assert.equal(state.lookUps, 0)
  assert.equal(fromUtf8(await sharing.give(host, 'named')), 'chain and key')
  assert.deepEqual(sharing.shared(), [{ host, peer: 'named', at: state.now }])
})

test('each edge has an hourly quota, and failed requests do not count', async () => {
  const { state, admitted, sharing } = createWorld()
  admitted.add('one').add('two')
  state.hasCertificate = false
  await assert.rejects(sharing.give(host, 'one'), refused)
  state.hasCertificate = true
  const outcomes = await Promise.allSettled(Array.from({ length: 10 }, () => sharing.give(host, 'one')))
  assert.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 3)
  await sharing.give(host, 'two')
  state.now += 3_600_000
  await sharing.give(host, 'one')
})

test('an edge reads the version of a site before it refuses the certificate', async () => {
  const { id: peer } = await freshIdentity()
  const open = new Set<string>()
  const sharing = new CertificateSharing({
    mayHave: name => open.has(name),
    awaitAdmission: async () => void open.add(host),
    date: Date.now,
    meter: createMeter(),
    perHourMax: 3,
    find: async () => utf8('chain and key'),
  })
  assert.equal(fromUtf8(await sharing.give(host, peer)), 'chain and key')
  await assert.rejects(sharing.give('private.example', peer), refused)
})
