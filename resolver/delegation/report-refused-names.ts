// Reports names that are refused over DNS because they are in no served zone: somebody may have claimed such a
// domain.
//
// It wraps the responder, like the query log. An answered query costs one comparison.

import type { Respond } from '../authoritative/responder.ts'
import { rcodes } from '../wire/codes.ts'
import { headerBytes } from '../wire/header.ts'
import { foldCase, nameText, readName } from '../wire/name.ts'
import { Reader } from '../wire/reader.ts'

/** Calls `onRefused` with the name of each refused query, in lower case and without a dot at the end. */
export function withRefusedQueryHook(respond: Respond, onRefused: (name: string) => void): Respond {
  return (packet, client, transport) => {
    const answer = respond(packet, client, transport)
    if (answer !== undefined && (answer[3]! & 0xf) === rcodes.REFUSED && answer[5] === 1) {
      // Our own answer, so the question in it can be read.
      const reader = new Reader(answer)
      reader.at = headerBytes
      onRefused(nameText(foldCase(readName(reader))).slice(0, -1))
    }
    return answer
  }
}
