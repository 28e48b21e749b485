import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { silentLog } from '../../../base/io/log.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import type { Question } from '../edge-messages.ts'
import { SecretWatch } from '../secret-watch.ts'
import { createValueExchange } from './value-exchange.ts'

const question: Question = { kind: 'get', site: 'site', key: 'key' }
const value = { value: utf8('secret'), metadata: '{}', expiresAt: 1e13, version: 1 }

function createNetwork(t: TestContext) {
  const edges = new TestEdges()
  t.after(() => edges[Symbol.asyncDispose]())
  const admitted = new Set<string>()
  const add = async ({ isAdmitted = true } = {}) => {
    const { peer, channel } = await edges.add()
    const serves = (site: string, from: string): boolean => site === 'site' && admitted.has(from)
    const { ask } = createValueExchange({ peers: { channel }, log: silentLog }, serves, async () => ({
      value,
    }))
    if (isAdmitted) admitted.add(peer)
    return { peer, ask }
  }
  return { add }
}

test('only the edges of a site get its values', async t => {
  const { add } = createNetwork(t)
  const [home, admitted, other] = [await add(), await add(), await add({ isAdmitted: false })]
  assert.deepEqual(await admitted.ask(home.peer, question), { value })
  await assert.rejects(admitted.ask(home.peer, { ...question, site: 'other' }), /does not serve other/)
  await assert.rejects(other.ask(home.peer, question), /does not serve site/)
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
