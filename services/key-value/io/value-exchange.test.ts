import assert from 'node:assert/strict'
import { createDecipheriv, randomBytes } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { peerApi } from '../../../base/api/peers.ts'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import type { Peer } from '../../host.ts'
import { addTestPeer } from '../../io/testing-peers.ts'
import { decodeAnswer, encodeMessage, type Question } from '../edge-messages.ts'
import { SecretWatch } from '../secret-watch.ts'
import { createValueExchange } from './value-exchange.ts'

const question: Question = { kind: 'get', site: 'site', key: 'key' }
const value = { value: utf8('secret'), metadata: '{}', expiresAt: 1e13, version: 1 }

function createNetwork(t: TestContext) {
  const edges = new TestEdges()
  t.after(() => edges[Symbol.asyncDispose]())
  const live: Peer[] = []
  const admitted = new Set<string>()
  const add = async ({ isEarlier = false, isAdmitted = true } = {}) => {
    const { host, serve } = await addTestPeer(t, edges, live, isEarlier)
    const serves = (site: string, from: string): boolean => site === 'site' && admitted.has(from)
    const { ask, routes } = createValueExchange(host, serves, async () => ({ value }))
    const edge = await serve(routes)
    if (isAdmitted) admitted.add(edge.peer)
    return { ...edge, host, ask }
  }
  return { add, addresses: edges.addresses }
}

type Asker = Awaited<ReturnType<typeof addTestPeer>>['host']

/** Asks as an edge of release 0.2.0 does. */
async function askOverHttp({ peers, date }: Asker, to: Peer) {
  const key = randomBytes(32)
  const body = peers.seal(to.peer, concatBytes([key, encodeMessage(question)]), 'values')
  const at = date()
  const signature = peers.sign(concatBytes([utf8(`inxt values\n${peers.self}\n${to.peer}\n${at}\n`), body]))
  const authorization = [peers.self, at, Buffer.from(signature).toString('base64url')].join('~')
  const { answer } = await callEdge(to, peerApi.values, { authorization, body, timeoutMs: 20_000 })
  const box = Buffer.from(answer, 'base64')
  const decipher = createDecipheriv('aes-256-gcm', key, new Uint8Array(12)).setAuthTag(box.subarray(-16))
  return decodeAnswer(concatBytes([decipher.update(box.subarray(0, -16)), decipher.final()]))
}

test('only the edges of a site get its values', async t => {
  const { add } = createNetwork(t)
  const [home, admitted, other] = [await add(), await add(), await add({ isAdmitted: false })]
  assert.deepEqual(await admitted.ask(home.peer, question), { value })
  await assert.rejects(admitted.ask(home.peer, { ...question, site: 'other' }), /does not serve other/)
  await assert.rejects(other.ask(home.peer, question), /does not serve site/)
  await assert.rejects(askOverHttp(other.host, home), /does not serve site/)
})

test('an edge of release 0.2.0 is answered over HTTP, and is not asked', async t => {
  const { add } = createNetwork(t)
  const [current, earlier] = [await add(), await add({ isEarlier: true })]
  await assert.rejects(current.ask(earlier.peer, question), /before 0\.3\.0/)
  assert.deepEqual(await askOverHttp(earlier.host, current), { value })
})

test('the HTTP route refuses forged, old and repeated questions, and an edge at a false address', async t => {
  const { add, addresses } = createNetwork(t)
  const [home, { host, peer }, other] = [await add(), await add({ isEarlier: true }), await add()]
  const denied = { code: 'access/denied' }
  await assert.rejects(
    askOverHttp({ ...host, peers: { ...host.peers, sign: other.host.peers.sign } }, home),
    denied,
  )
  await assert.rejects(askOverHttp({ ...host, date: () => Date.now() - 400_000 }, home), denied)
  let box: Uint8Array | undefined
  const repeating: Asker = {
    ...host,
    peers: { ...host.peers, seal: (...words) => (box ??= host.peers.seal(...words)) },
  }
  await askOverHttp(repeating, home)
  await assert.rejects(askOverHttp(repeating, home), /answered before/)
  addresses.set(peer, addresses.get(other.peer)!)
  await assert.rejects(askOverHttp(host, home), { code: 'net/unreachable' })
})

test('an edge that does not know the request for changes is not taken for a silent one', async t => {
  const { add } = createNetwork(t)
  const [asker, other] = [await add(), await add()]
  const unknown = { kind: 'unknown' } as unknown as Question
  const watch = new SecretWatch(
    asker.peer,
    peer => asker.ask(peer, unknown),
    () => 1000,
    0,
  )
  for (let i = 0; i < 3; i++) await watch.poll([other.peer])
  assert.equal(watch.confirmedAt([other.peer], [asker.peer, other.peer]), -Infinity)
})
