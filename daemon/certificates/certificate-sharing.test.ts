import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { freshIdentity } from '../../overlay/io/testing-identity.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { CertificateSharing } from './certificate-sharing.ts'
import { EarlierCertificateExchange, type SealedCertificate } from './earlier-certificate-exchange.ts'

const host = 'shop.example'
const refused = { code: 'certificate/refused' }

function createWorld() {
  const state = { now: 1_700_000_000_000, hasCertificate: true, lookUps: 0 }
  const admitted = new Set<string>()
  const atFalseAddress = new Set<string>()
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
  const addEdge = async () => {
    const { id: peer, key, sign } = await freshIdentity()
    admitted.add(peer)
    const exchange = new EarlierCertificateExchange({
      peer,
      sign,
      mayHave,
      date,
      seal: (to, text, purpose) => sealBox(text, publicKeyOf(to), purpose),
      openSealed: (box, purpose) => openSealedBox(box, key, purpose),
      give: (name, to) => sharing.give(name, to),
      async verifyAddress(other) {
        if (atFalseAddress.has(other)) throw new Fault('net/unreachable', 'another key answers there')
      },
    })
    return { peer, exchange }
  }
  return { state, admitted, atFalseAddress, sharing, addEdge }
}

test('only an edge that DNS names for a host gets its key, and the transfer is recorded', async () => {
  const { state, admitted, sharing } = createWorld()
  admitted.add('named')
  await assert.rejects(sharing.give(host, 'other'), /DNS does not name it/)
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

test('the request of an earlier edge is answered once, unless it is forged, misdirected or old', async () => {
  const { state, atFalseAddress, addEdge } = createWorld()
  const [giver, asker, other] = [await addEdge(), await addEdge(), await addEdge()]
  const requestOf = async (from: typeof asker, to = giver): Promise<string> =>
    from.exchange.request(host, to.peer, request => Promise.reject(request)).then(() => '', String)
  const good = await requestOf(asker)
  const [, at, proof] = good.split('~')
  const wrong = [
    (await requestOf(other)).replace(other.peer, asker.peer),
    await requestOf(asker, other),
    [asker.peer, Number(at) + 1, proof].join('~'),
    [asker.peer, at].join('~'),
    ...fc.sample(fc.string(), { seed: 1, numRuns: 50 }),
  ]
  for (const request of wrong) await assert.rejects(giver.exchange.respond(host, request), refused, request)
  state.now += 300_001
  await assert.rejects(giver.exchange.respond(host, good), /clock/)
  state.now -= 300_001
  atFalseAddress.add(other.peer)
  await assert.rejects(giver.exchange.respond(host, await requestOf(other)), /another key answers/)
  assert.equal(state.lookUps, 0)
  await giver.exchange.respond(host, good)
  await assert.rejects(giver.exchange.respond(host, good), /answered before/)
})

test('the response of an earlier edge must be its own, and belong to the request', async () => {
  const { state, addEdge } = createWorld()
  const [giver, asker, forger] = [await addEdge(), await addEdge(), await addEdge()]
  const seen: SealedCertificate[] = []
  for (const { peer, exchange } of [giver, forger]) {
    const send = async (request: string) => seen[seen.push(await exchange.respond(host, request)) - 1]!
    assert.equal(fromUtf8(await asker.exchange.request(host, peer, send)), 'chain and key')
  }
  const [own, forged] = seen as [SealedCertificate, SealedCertificate]
  const receive = (response: SealedCertificate) =>
    asker.exchange.request(host, giver.peer, async () => response)
  await assert.rejects(receive(forged), refused)
  await assert.rejects(receive({ ...own, letter: forged.letter }), refused)
  state.now++
  await assert.rejects(receive(own), refused)
})
