import assert from 'node:assert/strict'
import { test } from 'node:test'
import { awaitChallenge } from './await-challenge.ts'

test('a challenge that arrives late is answered, for a bounded number of requests', async () => {
  const asked = new Set<string>()
  const answer = awaitChallenge(async host => (asked.has(host) ? 'key' : void asked.add(host)))
  assert.equal(await answer('scanned.inxt', 'short'), undefined)
  const hosts = Array.from({ length: 9 }, (_, i) => `site-${i}.inxt`)
  const answers = await Promise.all(hosts.map(host => answer(host, 'x'.repeat(43))))
  assert.deepEqual(answers, [...Array(8).fill('key'), undefined])
})
