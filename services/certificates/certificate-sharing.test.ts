import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { freshIdentity } from '../../overlay/io/testing-identity.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { createVerify } from '../../overlay/signature.ts'
import { CertificateSharing } from './certificate-sharing.ts'
import { EarlierCertificateRoute } from './earlier-releases/certificate-route.ts'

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
    const exchange = new EarlierCertificateRoute({
      peer,
      sign,
      mayHave,
      date,
      seal: (to, text, purpose) => sealBox(text, publicKeyOf(to), purpose),
      give: (name, to) => sharing.give(name, to),
      async verifyAddress(other) {
        if (atFalseAddress.has(other)) throw new Fault('net/unreachable', 'another key answers there')
      },
    })
    /** Edges of release 0.2.0 ask like this. */
    const requestTo = (to: string): string => {
      const signature = sign(utf8(`inxt certificate question\n${host}\n${peer}\n${to}\n${state.now}`))
      return [peer, state.now, Buffer.from(signature).toString('base64url')].join('~')
    }
    return { peer, key, exchange, requestTo }
  }
  return { state, admitted, atFalseAddress, sharing, addEdge }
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

test('the request of an earlier edge is answered once, unless it is forged, misdirected or old', async () => {
  const { state, atFalseAddress, addEdge } = createWorld()
  const [giver, asker, other] = [await addEdge(), await addEdge(), await addEdge()]
  const requestOf = (from: typeof asker, to = giver): string => from.requestTo(to.peer)
  const good = requestOf(asker)
  const [, at, proof] = good.split('~')
  const wrong = [
    requestOf(other).replace(other.peer, asker.peer),
    requestOf(asker, other),
    [asker.peer, Number(at) + 1, proof].join('~'),
    [asker.peer, at].join('~'),
    ...fc.sample(fc.string(), { seed: 1, numRuns: 50 }),
  ]
  for (const request of wrong) await assert.rejects(giver.exchange.respond(host, request), refused, request)
  state.now += 300_001
  await assert.rejects(giver.exchange.respond(host, good), /clock/)
  state.now -= 300_001
  atFalseAddress.add(other.peer)
  await assert.rejects(giver.exchange.respond(host, requestOf(other)), /another key answers/)
  assert.equal(state.lookUps, 0)
  await giver.exchange.respond(host, good)
  await assert.rejects(giver.exchange.respond(host, good), /already answered/)
})

test('the response to an earlier edge is sealed for it, and signed with the time of its request', async () => {
  const { state, addEdge } = createWorld()
  const [giver, asker] = [await addEdge(), await addEdge()]
  const { letter, proof } = await giver.exchange.respond(host, asker.requestTo(giver.peer))
  const signed = utf8(
    `inxt certificate answer\n${host}\n${asker.peer}\n${giver.peer}\n${state.now}\n${letter}`,
  )
  assert.ok(createVerify()(publicKeyOf(giver.peer), signed, Buffer.from(proof, 'base64url')))
  assert.equal(fromUtf8(openSealedBox(Buffer.from(letter, 'base64url'), asker.key, host)), 'chain and key')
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
