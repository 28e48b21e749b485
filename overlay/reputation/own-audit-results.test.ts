import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { noDraw } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { type AuditReport, AuditRounds, commitmentOf, roundMs } from './audit-rounds.ts'
import { createOwnResults } from './own-audit-results.ts'

const [self, about, other] = ['self', 'about', 'other'] as [PeerId, PeerId, PeerId]
const edges = [self, about, other]

function open() {
  const rounds = new AuditRounds(() => noDraw)
  const results = createOwnResults(self, rounds, seededRandom(1))
  /** What this edge publishes after it has read its own report and those of others. */
  const published = (wrong: number, now: number, others: readonly AuditReport[] = []) => {
    const { audit } = results.published(about, wrong, edges, now)
    rounds.update([...others, { publisher: self, about, audit }], now)
    const { audit: shown, wrong: shownWrong } = results.published(about, wrong, edges, now)
    return [shown?.kind, shownWrong]
  }
  return { results, rounds, published }
}

test('a result is hidden until all auditors have one, and withdrawn with the last wrong answer', () => {
  const { results, rounds, published } = open()
  assert.deepEqual(published(1, 0), [undefined, 1])
  results.add(about, true, 0)
  assert.deepEqual(published(1, 0), ['commitment', 0])
  assert.ok(results.isPending())
  const nonce = new Uint8Array(12)
  const commitment = commitmentOf({ publisher: other, about }, false, nonce)
  assert.deepEqual(published(1, 1000, [{ publisher: other, about, audit: commitment }]), ['wrong', 1])
  assert.ok(!results.isPending())
  published(1, 2000)
  assert.ok(rounds.counts(self, about))
  assert.deepEqual(published(1, 10 * roundMs), ['wrong', 1])
  assert.deepEqual(published(0, 11 * roundMs), [undefined, 0])
})

test('a result that came too late for a round is committed again', () => {
  const { results, rounds, published } = open()
  const early = {
    publisher: other,
    about,
    audit: commitmentOf({ publisher: other, about }, true, new Uint8Array(12)),
  }
  rounds.update([early], 0)
  results.add(about, true, roundMs / 2)
  assert.deepEqual(published(1, roundMs / 2, [early]), ['wrong', 1])
  assert.ok(!rounds.counts(self, about))
  assert.deepEqual(published(1, 3 * roundMs, [early]), ['commitment', 0])
})
