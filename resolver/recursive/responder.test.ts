import assert from 'node:assert/strict'
import { test } from 'node:test'
import { classes, rcodes, types } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { createLocalResponder, localResolution } from './responder.ts'

test('a client that disables checks does not take the addresses of DNS64 from the others', async () => {
  const name = parseName('www.example')
  const data = [{ kind: 'address', bytes: new Uint8Array(16).fill(0x20) } as const]
  const translated = { name, type: types.AAAA, ttlS: 60, data, signatures: [] }
  const { respond } = createLocalResponder({
    recursor: {
      refusal: () => undefined,
      resolve: async (_name, _type, wanted) =>
        localResolution(rcodes.NOERROR, wanted?.checksDisabled ? [] : [translated], { ttlS: 60, source: '' }),
    },
    isAllowed: () => true,
    sharesAnswers: () => true,
    local: () => undefined,
    inspect: (_, resolution) => resolution,
    now: () => 0,
    encodedMax: 100,
    onAnswer() {},
    onEncoded() {},
    onBug: error => assert.fail(error as Error),
    later: work => work(),
  })
  const counts: number[] = []
  for (const flags of [flagBits.CD, flagBits.CD, 0]) {
    const questions = [{ name, type: types.AAAA, class: classes.IN }]
    const packet = encodeMessage({ id: 1, flags, questions, answers: [], authorities: [], additionals: [] })
    const answer = await respond(packet, { address: '127.0.0.1', port: 1 }, 'udp')
    counts.push(decodeMessage(answer!).answers.length)
  }
  assert.deepEqual(counts, [0, 0, 1])
})
