// Reports names that are refused over DNS because they are in no served zone: somebody may have claimed such a
// domain.
//
// It wraps the responder, like the query log. An answered query costs one comparison.

import type { Respond } from '../authoritative/responder.ts'
import { rcodes } from '../wire/codes.ts'
import { headerBytes } from '../wire/header.ts'
import { foldCase, nameText, readName } from '../wire/name.ts'
import { Reader } from '../wire/reader.ts'

/** Returns the question of one of our own answers if it is refused. The name is in lower case, without a final dot. */
export function refusedQuestion(answer: Uint8Array | undefined): { name: string; type: number } | undefined {
  if (answer === undefined || (answer[3]! & 0xf) !== rcodes.REFUSED || answer[5] !== 1) return undefined
  const reader = new Reader(answer)
  reader.at = headerBytes
  return { name: nameText(foldCase(readName(reader))).slice(0, -1), type: reader.u16() }
}

/** Calls `onRefused` with the name of each refused query. */
export function withRefusedQueryHook(respond: Respond, onRefused: (name: string) => void): Respond {
  return (packet, client, transport) => {
    const answer = respond(packet, client, transport)
    const refused = refusedQuestion(answer)
    if (refused !== undefined) onRefused(refused.name)
    return answer
  }
}
