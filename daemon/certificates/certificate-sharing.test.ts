import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { describe, test } from 'node:test'
import fc from 'fast-check'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { type PeerId, peerIdOf, publicKeyOf } from '../../overlay/peer-id.ts'
import { createVerify } from '../../overlay/signature.ts'
import { CertificateSharing } from './certificate-sharing.ts'

const host = 'shop.example'
const verify = createVerify()
let now = 1_700_000_000_000

function edge(admitted: () => readonly PeerId[]) {
  const { privateKey } = generateKeyPairSync('ed25519')
  const publicKey = Uint8Array.from(Buffer.from(privateKey.export({ format: 'jwk' }).x!, 'base64url'))
  const peer = peerIdOf(publicKey)
  const meter = createMeter()
  const certificateSharing = new CertificateSharing({
    self: peer,
    verify,
    meter,
    perHourMax: 3,
    date: () => now,
    sign: bytes => Uint8Array.from(sign(null, bytes, privateKey)),
    seal: (to, text, about) => sealBox(text, publicKeyOf(to), about),
    open: (letter, about) => openSealedBox(letter, privateKey, about),
    mayHave: (name, other) => name === host && admitted().includes(other),
  })
  return { peer, certificateSharing, meter }
}

const find = async () => utf8('chain and key')
const refused = (error: unknown): boolean => isFault(error, 'certificate/refused')

describe('sealed messages with keys', () => {
  const admitted: PeerId[] = []
  const [giver, requester, outsider] = [edge(() => admitted), edge(() => admitted), edge(() => admitted)]
  admitted.push(requester.peer)

  test('an edge that DNS names for a host gets the key, and the transfer is recorded', async () => {
    const question = requester.certificateSharing.createRequest(host, giver.peer)
    const answer = await giver.certificateSharing.respond(host, question, find)
    assert.equal(
      fromUtf8(requester.certificateSharing.openResponse(host, giver.peer, question, answer)),
      'chain and key',
    )
    assert.deepEqual(giver.certificateSharing.shared(), [{ host, peer: requester.peer, at: now }])
    assert.equal(giver.meter.read()['certificates.shared'], 1)
  })

  test('forged, altered, misdirected and outdated requests are rejected', async () => {
    const good = requester.certificateSharing.createRequest(host, giver.peer)
    const [, at, proof] = good.split('~')
    const foreign = outsider.certificateSharing.createRequest(host, giver.peer)
    const wrong: [what: string, host: string, question: string][] = [
      ['an edge to which nobody is led', host, foreign],
      ['in the name of another', host, [requester.peer, ...foreign.split('~').slice(1)].join('~')],
      [
        'another host',
        'bank.example',
        requester.certificateSharing.createRequest('bank.example', giver.peer),
      ],
      ['a question to another', host, requester.certificateSharing.createRequest(host, outsider.peer)],
      ['another instant', host, [requester.peer, Number(at) + 1, proof].join('~')],
      ['no instant', host, [requester.peer, 'NaN', proof].join('~')],
      ['no proof', host, [requester.peer, at].join('~')],
      ['nothing', host, ''],
    ]
    let asked = 0
    const counting = async () => {
      asked++
      return find()
    }
    for (const [what, name, question] of wrong)
      await assert.rejects(giver.certificateSharing.respond(name, question, counting), refused, what)
    for (const ms of [300_001, -600_002]) {
      now += ms
      await assert.rejects(giver.certificateSharing.respond(host, good, counting), refused)
    }
    now += 300_001
    await fc.assert(
      fc.asyncProperty(fc.string(), async question => {
        await assert.rejects(giver.certificateSharing.respond(host, question, counting), refused)
      }),
    )
    assert.equal(asked, 0, 'nothing is looked up for them')
    assert.equal(giver.certificateSharing.shared().length, 1)
  })

  test('responses of another edge or to another request are rejected', async () => {
    now += 3_600_000
    const question = requester.certificateSharing.createRequest(host, giver.peer)
    const answer = await giver.certificateSharing.respond(host, question, find)
    const forger = edge(() => admitted)
    const toForger = requester.certificateSharing.createRequest(host, forger.peer)
    const forgery = await forger.certificateSharing.respond(host, toForger, async () =>
      utf8('chain of a thief'),
    )
    now += 1
    const later = requester.certificateSharing.createRequest(host, giver.peer)
    for (const [what, asked, expected] of [
      ['of another', question, forgery],
      ['an older answer', later, answer],
      ['a changed sealed message', question, { ...answer, letter: forgery.letter }],
      ['nothing', question, {}],
      ['null', question, null],
    ] as const)
      assert.throws(
        () => requester.certificateSharing.openResponse(host, giver.peer, asked, expected),
        refused,
        what,
      )
  })

  test('each edge has an hourly quota, and failed requests do not count', async () => {
    now += 3_600_000
    const send = (who: typeof requester, found = find) =>
      giver.certificateSharing.respond(host, who.certificateSharing.createRequest(host, giver.peer), found)
    admitted.push(outsider.peer)
    await assert.rejects(
      send(requester, async () => undefined as never),
      refused,
    )
    for (let i = 0; i < 3; i++, now++) await send(requester)
    await assert.rejects(send(requester), /hourly quota/)
    await send(outsider)
    now += 3_600_000
    await send(requester)
    assert.equal(giver.certificateSharing.shared().at(-1)?.peer, requester.peer)
  })

  test('a repeated request is answered once', async () => {
    now += 3_600_000
    const seen = requester.certificateSharing.createRequest(host, giver.peer)
    await giver.certificateSharing.respond(host, seen, find)
    now += 60_000
    const again = giver.certificateSharing.respond(host, seen, find)
    await assert.rejects(again, /answered before/)
    const { promise, resolve } = Promise.withResolvers<Uint8Array>()
    const many = Array.from({ length: 10 }, () => {
      now++
      return giver.certificateSharing.respond(
        host,
        requester.certificateSharing.createRequest(host, giver.peer),
        () => promise,
      )
    })
    resolve(await find())
    const kinds = (await Promise.allSettled(many)).map(({ status }) => status)
    assert.equal(kinds.filter(kind => kind === 'fulfilled').length, 2, 'three an hour, one had been given')
  })

  test('an edge that DNS no longer names gets no more certificates', async () => {
    now += 3_600_000
    admitted.splice(0, 1)
    const question = requester.certificateSharing.createRequest(host, giver.peer)
    await assert.rejects(giver.certificateSharing.respond(host, question, find), /DNS does not name it/)
  })
})
