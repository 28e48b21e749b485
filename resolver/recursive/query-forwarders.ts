// Forwarding: queries other resolvers in place of the servers of each zone. Their answers are validated like all
// others.
//
// The fastest forwarder that answers is preferred. When it fails or is late, the next one is queried too.

import type { Clock } from '../../base/io/clock.ts'
import { createTimeoutQueue } from '../../base/limits/timeout-queue.ts'
import type { ServerTimes } from '../delegation/server-response-times.ts'
import { rcodes } from '../wire/codes.ts'
import { type Message, rcodeOf } from '../wire/message.ts'
import { type Name, rootName } from '../wire/name.ts'
import type { Found, Upstream } from './query-zone-servers.ts'
import { readAnswers } from './read-zone-answer.ts'

export interface Forwarder {
  /** As the user wrote it: `tls://9.9.9.9`. */
  readonly label: string
  /** Returns undefined if no answer came in time. */
  ask(name: Name, type: number, limitMs: number): Promise<Message | undefined>
  /** Returns why the forwarder cannot be queried at the moment. */
  problem?(): string | undefined
}

const triesMax = 3
/** A forwarder needs several round trips of its own for a name that it has not cached. */
export const overdueMs = 1000

/** With `isOrdered`, the forwarders are asked in their order, until one has records. */
export function createForwarderQueries(
  forwarders: readonly Forwarder[],
  times: ServerTimes,
  clock: Clock,
  isOrdered = false,
): Upstream {
  const whenOverdue = createTimeoutQueue(clock, overdueMs)
  const askOne = (
    forwarder: Forwarder,
    name: Name,
    type: number,
    endsAt: number,
  ): Promise<Found | string> => {
    const { label } = forwarder
    const startedAt = clock.now()
    return forwarder.ask(name, type, endsAt - startedAt).then(message => {
      times.report(label, message && clock.now() - startedAt)
      if (message === undefined) return `${label} ${forwarder.problem?.() ?? 'did not answer'}`
      const answers = readAnswers(message, rootName, name, type, true)
      if (answers.size > 0) return { answers, server: label }
      return `${label} returned ${rcodeOf(message) === rcodes.NOERROR ? 'no data' : `code ${rcodeOf(message)}`}`
    })
  }
  if (forwarders.length === 0) return async () => 'there is no forwarder'
  if (forwarders.length === 1) return (name, type, endsAt) => askOne(forwarders[0]!, name, type, endsAt)
  return (name, type, endsAt, avoided) => {
    const rank = ({ label }: Forwarder): number =>
      avoided?.includes(label) ? Number.MAX_VALUE : times.rank(label)
    const left = isOrdered
      ? [...forwarders]
      : forwarders.toSorted((a, b) => rank(a) - rank(b)).slice(0, triesMax)
    let denial: Found | undefined
    let open = 0
    return new Promise((resolve, reject) => {
      const askNext = (): void => {
        const forwarder = left.shift()
        if (forwarder === undefined) return
        open++
        const cancel = whenOverdue(askNext)
        askOne(forwarder, name, type, endsAt).then(found => {
          cancel()
          open--
          const isAnswer = typeof found !== 'string'
          if (isAnswer && (!isOrdered || found.answers.get(name)!.sets.length > 0)) {
            left.length = 0
            resolve(found)
            return
          }
          if (isAnswer && (denial === undefined || found.answers.get(name)!.kind === 'nodata')) denial = found
          if (left.length + open === 0) resolve(denial ?? found)
          else askNext()
        }, reject)
      }
      askNext()
    })
  }
}
