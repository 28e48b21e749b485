// The answers of a forwarder for the signed Internet of testing-signed-internet.ts, for tests.

import { realClock } from '../../../base/io/clock.ts'
import { createSignedWorld, rootServer } from '../../../resolver/dnssec/testing-signed-internet.ts'
import { flagBits } from '../../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../../resolver/wire/message.ts'
import { foldCase, type Name } from '../../../resolver/wire/name.ts'
import { recordsIn } from '../read-zone-answer.ts'
import type { Resolution } from '../recursor.ts'
import { testRecursor } from '../testing-recursor.ts'

export type TestResolve = (
  name: Name,
  type: number,
) => Promise<Pick<Resolution, 'rcode' | 'answers' | 'authorities'>>

const world = createSignedWorld(Date.now())
const recursor = testRecursor([rootServer], world.answer, realClock, { anchors: world.anchors })

export const { anchors } = world
export const resolveInWorld: TestResolve = (name, type) =>
  recursor.resolve(name, type, { checksDisabled: true })

export async function answerPacket(
  packet: Uint8Array,
  resolve = resolveInWorld,
  { hasSignatures = true, isAuthoritative = false } = {},
): Promise<Uint8Array> {
  const { id, questions } = decodeMessage(Buffer.from(packet))
  const { rcode, answers, authorities } = await resolve(foldCase(questions[0]!.name), questions[0]!.type)
  return encodeMessage({
    id,
    flags: flagBits.QR | (isAuthoritative ? flagBits.AA : flagBits.RA) | rcode,
    questions,
    answers: recordsIn(answers, hasSignatures),
    authorities: recordsIn(authorities, hasSignatures),
    additionals: [],
  })
}
