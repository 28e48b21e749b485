// Forwarding: queries other resolvers in place of the servers of each zone. Their answers are validated like all
// others.
//
// The fastest forwarder that answers is preferred (`server-response-times.ts`); when it fails, the next one is queried.

import { rcodes } from '../wire/codes.ts'
import type { Message } from '../wire/message.ts'
import { rcodeOf } from '../wire/message.ts'
import { foldCase, type Name, rootName } from '../wire/name.ts'
import type { Upstream } from './query-zone-servers.ts'
import { readAnswers } from './read-zone-answer.ts'
import type { ServerTimes } from './server-response-times.ts'

export interface Forwarder {
  /** The label is what the user wrote: `tls://9.9.9.9`. */
  readonly label: string
  /** Returns undefined if no answer came in time. */
  ask(name: Name, type: number, limitMs: number): Promise<Message | undefined>
  /** Returns why the forwarder cannot be queried at the moment. */
  problem?(): string | undefined
}

const triesMax = 3

export function createForwarderQueries(
  forwarders: readonly Forwarder[],
  times: ServerTimes,
  now: () => number,
): Upstream {
  return async (name, type, endsAt, avoided) => {
    let why = 'there is no forwarder'
    const rank = (label: string): number => (label === avoided ? Number.MAX_VALUE : times.rank(label))
    const byTime = forwarders.toSorted((a, b) => rank(a.label) - rank(b.label))
    for (const { label, ask, problem } of byTime.slice(0, triesMax)) {
      const startedAt = now()
      if (startedAt >= endsAt) break
      const message = await ask(name, type, endsAt - startedAt)
      const answeredAt = now()
      if (answeredAt < endsAt) times.report(label, message && answeredAt - startedAt)
      if (message === undefined) {
        why = `${label} ${problem?.() ?? 'did not answer'}`
        continue
      }
      const answers = readAnswers(message, rootName, foldCase(name), type, true)
      if (answers.size > 0) return { answers, server: label }
      why = `${label} returned ${rcodeOf(message) === rcodes.NOERROR ? 'no data' : `code ${rcodeOf(message)}`}`
    }
    return why
  }
}
