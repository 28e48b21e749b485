// Forwarding: queries other resolvers in place of the servers of each zone. Their answers are validated like all
// others.
//
// The fastest forwarder that answers is preferred. When it fails or is late, the next one is queried too.

import type { Clock } from '../../base/io/clock.ts'
import { createTimeoutQueue } from '../../base/limits/timeout-queue.ts'
import type { ServerTimes } from '../../resolver/delegation/server-response-times.ts'
import { rcodes, rcodeText } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { type Message, rcodeOf } from '../../resolver/wire/message.ts'
import { type Name, rootName } from '../../resolver/wire/name.ts'
import type { Found, Upstream } from './query-zone-servers.ts'
import { readAnswers } from './read-zone-answer.ts'

/** A text says why there is no message, as a predicate: "refuses the connection". */
export type Reply = Message | string

export interface Forwarder {
  /** As the user wrote it: `tls://9.9.9.9`. */
  readonly text: string
  /** The same without a key, for messages. */
  readonly label: string
  ask(name: Name, type: number, limitMs: number, signal?: AbortSignal): Promise<Reply>
}

const triesMax = 3
/** A forwarder needs several round trips of its own for a name that it has not cached. */
export const overdueMs = 1000
/** Over a satellite, a new connection with TLS and its first answer take 3 s. */
export const timeoutMs = 4400
/** Servers close idle connections after some 10 s; a closed one costs a new handshake, not an answer. */
export const idleMs = 8000
/** Sets CD, because answers are validated here and the forwarder need not do it. */
export const queryOptions = { dnssecOk: true, flags: flagBits.RD | flagBits.CD }
export const silence = 'does not answer in time'
/** Silence about one name, whose own servers are probably down. */
export const nameSilence = 'is reachable, but does not answer for some names'

/** Returns undefined for an answer, which may say that the name does not exist. */
export function failureIn(reply: Reply): string | undefined {
  if (typeof reply === 'string') return reply
  const rcode = rcodeOf(reply)
  return rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN ? undefined : `answers ${rcodeText(rcode)}`
}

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
    signal: AbortSignal | undefined,
    isAnsweredElsewhere?: () => boolean,
  ): Promise<Found | string> => {
    const { text, label } = forwarder
    const startedAt = clock.now()
    return forwarder.ask(name, type, endsAt - startedAt, signal).then(reply => {
      if (signal?.aborted) return `${label} ${silence}`
      if (reply !== nameSilence || isAnsweredElsewhere?.())
        times.report(text, typeof reply === 'string' ? undefined : clock.now() - startedAt)
      if (typeof reply === 'string') return `${label} ${reply}`
      const answers = readAnswers(reply, rootName, name, type, true)
      return answers.size > 0 ? { answers, server: label } : `${label} ${failureIn(reply)}`
    })
  }
  if (forwarders.length === 0) return async () => 'there is no forwarder'
  if (forwarders.length === 1)
    return (name, type, endsAt, _, signal) => askOne(forwarders[0]!, name, type, endsAt, signal)
  return (name, type, endsAt, avoided, signal) => {
    const rank = ({ text, label }: Forwarder): number =>
      avoided?.includes(label) ? Number.MAX_VALUE : times.rank(text)
    const left = isOrdered
      ? [...forwarders]
      : forwarders.toSorted((a, b) => rank(a) - rank(b)).slice(0, triesMax)
    let denial: Found | undefined
    let open = 0
    let isAnswered = false
    return new Promise((resolve, reject) => {
      const askNext = (): void => {
        const forwarder = left.shift()
        if (forwarder === undefined) return
        open++
        const cancel = whenOverdue(askNext)
        askOne(forwarder, name, type, endsAt, signal, () => isAnswered).then(found => {
          cancel()
          open--
          const isAnswer = typeof found !== 'string'
          if (isAnswer && (!isOrdered || found.answers.get(name)!.sets.length > 0)) {
            isAnswered = true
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
