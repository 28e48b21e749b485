import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { createVerify } from '../../overlay/signature.ts'
import type { Answer, Question } from './edge-messages.ts'
import {
  type ChannelOptions,
  EdgeChannel,
  type SealedAnswer,
  type SealedQuestion,
} from './io/edge-channel.ts'

const clock = { now: Date.UTC(2026, 11, 1) }
const keys = new Map<string, Uint8Array>()
const verify = createVerify()

function edge(self: string): ChannelOptions {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  keys.set(self, Buffer.from(publicKey.export({ format: 'jwk' }).x!, 'base64url'))
  return {
    self,
    sign: bytes => sign(null, bytes, privateKey),
    verify: (from, bytes, signature) => keys.has(from) && verify(keys.get(from)!, bytes, signature),
    seal: (to, text, purpose) => sealBox(text, keys.get(to)!, purpose),
    open: (box, purpose) => openSealedBox(box, privateKey, purpose),
    isEdge: from => keys.has(from),
    serves: (site, from) => site === 'site' && from !== 'stranger',
    now: () => clock.now,
  }
}

const [asking, asked, stranger] = [edge('asking'), edge('asked'), edge('stranger')]
const question: Question = { kind: 'get', site: 'site', key: 'secret key' }
const value = { value: utf8('secret'), metadata: '{}', expiresAt: 1e13, version: 1 }
const respond = async (received: Question): Promise<Answer> => {
  assert.deepEqual(received, question)
  return { value }
}
const unasked = async (): Promise<never> => assert.fail('the question was accepted')
const changed = (bytes: Uint8Array, at: number): Uint8Array => bytes.with(at, bytes[at]! ^ 1)

test('an edge of the site gets answers, and nobody between sees or changes them', async () => {
  const [from, to] = [new EdgeChannel(asking), new EdgeChannel(asked)]
  const sizes: number[] = []
  const send = async (sealed: SealedQuestion): Promise<SealedAnswer> => {
    const sealedAnswer = await to.respond(sealed.authorization, sealed.body, respond)
    for (const bytes of [sealed.body, sealedAnswer.answer]) assert(!Buffer.from(bytes).includes('secret'))
    sizes.push(sealed.authorization.length)
    return sealedAnswer
  }
  for (let i = 0; i < 3; i++) assert.deepEqual(await from.ask('asked', question, send), { value })
  assert(sizes[1]! < sizes[0]! && sizes[2] === sizes[1], 'later questions have no signature')
  // Both edges forget the key.
  clock.now += 1_000_000
  assert.deepEqual(await from.ask('asked', question, send), { value })
  assert.equal(sizes[3], sizes[0])
})

test('a changed answer is refused, and an edge that started again gets a new key', async () => {
  const from = new EdgeChannel(asking)
  let to = new EdgeChannel(asked)
  const send = ({ authorization, body }: SealedQuestion): Promise<SealedAnswer> =>
    to.respond(authorization, body, respond)
  const sendChanged = async (sealed: SealedQuestion): Promise<SealedAnswer> => {
    const { answer } = await send(sealed)
    return { answer: changed(answer, 5), isKeyKept: true }
  }
  const malformed = { code: 'bytes/malformed' }
  await assert.rejects(from.ask('asked', question, sendChanged), malformed)
  await from.ask('asked', question, send)
  await assert.rejects(from.ask('asked', question, sendChanged), malformed)
  await from.ask('asked', question, send)
  to = new EdgeChannel(asked)
  assert.deepEqual(await from.ask('asked', question, send), { value })
  const earlier = async (sealed: SealedQuestion) => ({ ...(await send(sealed)), isKeyKept: false })
  assert.deepEqual(await new EdgeChannel(asking).ask('asked', question, earlier), { value })
})

test('others are refused: wrong site, wrong edge, changed, for another edge, or old', async () => {
  const refused = async (
    from: ChannelOptions,
    at: ChannelOptions,
    wanted: Question,
    change = (sealed: SealedQuestion) => sealed,
  ) => {
    const [asker, answerer] = [new EdgeChannel(from), new EdgeChannel(at)]
    const send = (sealed: SealedQuestion): Promise<SealedAnswer> => {
      const { authorization, body } = change(sealed)
      return answerer.respond(authorization, body, unasked)
    }
    await assert.rejects(asker.ask('asked', wanted, send), { name: 'Fault' })
  }
  await refused(stranger, asked, question)
  await refused(asking, asked, { ...question, site: 'other' })
  await refused(asking, stranger, question)
  await refused({ ...stranger, self: 'asking' }, asked, question)
  await refused(asking, asked, question, one => ({ ...one, body: changed(one.body, 40) }))
  await refused({ ...asking, now: () => clock.now - 400_000 }, asked, question)
  for (const authorization of ['', '~~', 'asking~1~', 'nobody~1~AA'])
    await refused(asking, asked, question, ({ body }) => ({ authorization, body }))
})

test('a key serves one edge only, and questions with it cannot be changed', async () => {
  const [from, to] = [new EdgeChannel(asking), new EdgeChannel(asked)]
  const seen: SealedQuestion[] = []
  const send = (sealed: SealedQuestion): Promise<SealedAnswer> => {
    seen.push(sealed)
    return to.respond(sealed.authorization, sealed.body, respond)
  }
  await from.ask('asked', question, send)
  await from.ask('asked', question, send)
  const { authorization, body } = seen[1]!
  const refused = { code: 'access/denied' }
  await assert.rejects(to.respond(authorization, changed(body, 20), unasked), refused)
  await assert.rejects(to.respond(authorization.replace('asking', 'stranger'), body, unasked), refused)
  const [, at] = authorization.split('~')
  await assert.rejects(to.respond(authorization.replace(at!, `${Number(at) + 1}`), body, unasked), refused)
})
