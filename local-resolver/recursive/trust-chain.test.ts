import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { createDelegationCache } from '../../resolver/delegation/delegation-cache.ts'
import { rootOf } from '../../resolver/delegation/iterative-lookup.ts'
import { ServerTimes } from '../../resolver/delegation/server-response-times.ts'
import { createSignedWorld, rootServer, worldAt } from '../../resolver/dnssec/testing-signed-internet.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZoneServerQueries } from './query-zone-servers.ts'
import { newSteps, TrustChain } from './trust-chain.ts'

test('one proof that a zone is insecure is enough for all names below it', async () => {
  const world = createSignedWorld()
  let now = worldAt
  const recursion = createZoneServerQueries({
    exchange: async question => world.answer(question),
    cache: createDelegationCache(rootOf([rootServer]), 1000, () => now),
    random: seededRandom(1),
    times: new ServerTimes(),
    now: () => now,
    onDs() {},
  })
  let questions = 0
  const chain = new TrustChain({
    anchors: world.anchors,
    negativeAnchors: [],
    now: () => now,
    async lookUp(name, type) {
      questions++
      const found = await recursion(name, type, Number.POSITIVE_INFINITY)
      return typeof found === 'string'
        ? undefined
        : { answer: found.answers.get(name)!, source: found.server }
    },
  })
  const kindOf = async (name: string) => (await chain.trustOf(parseName(name), newSteps())).kind
  assert.equal(await kindOf('www.plain.test'), 'insecure')
  const before = questions
  for (const name of ['alias.plain.test', 'deep.below.plain.test'])
    assert.equal(await kindOf(name), 'insecure')
  assert.equal(questions, before)
  assert.equal(await kindOf('www.signed.test'), 'secure')
  now += 3_600_001
  const later = questions
  assert.equal(await kindOf('far.plain.test'), 'insecure')
  assert.ok(questions > later, 'the proof has ended')
})
