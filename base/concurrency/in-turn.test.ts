import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inTurn } from './in-turn.ts'

/** A party is its answer, or the error that it throws. */
function ask(parties: readonly (string | Error)[]) {
  const asked: unknown[] = []
  const answer = inTurn(
    parties,
    async party => {
      asked.push(party)
      if (party instanceof Error) throw party
      return party
    },
    {
      isPassedOver: error => error instanceof RangeError,
      saysLittle: error => (error as Error).message.startsWith('silent'),
      nobody: new Error('nobody'),
    },
  )
  return { asked, answer }
}

const [full, busy] = [new RangeError('full'), new RangeError('busy')]
const [silent, silentToo] = [new RangeError('silent'), new RangeError('silent too')]

test('nobody is asked after the first answer', async () => {
  const { asked, answer } = ask([full, 'first', 'second'])
  assert.deepEqual([await answer, asked], ['first', [full, 'first']])
})

test('a non-retryable error stops further attempts', async () => {
  const refusal = new TypeError('refused')
  const { asked, answer } = ask([refusal, 'answer'])
  await assert.rejects(answer, refusal)
  assert.deepEqual(asked, [refusal])
})

test('without an answer, the last error that says something is thrown', async () => {
  await assert.rejects(ask([full, busy, silent]).answer, busy)
  await assert.rejects(ask([silent, silentToo]).answer, silentToo)
  await assert.rejects(ask([]).answer, /nobody/)
})
