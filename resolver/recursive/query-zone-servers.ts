// Full recursion: queries the servers of the root, then those of each zone towards the name.
//
// The iterator in resolver/delegation decides which questions are needed; this file sends them, measures the servers
// and reads the last answer. The DS records of a referral are passed on, which saves a question for each zone.

import type { Random } from '../../base/random.ts'
import type { DelegationCache } from '../delegation/delegation-cache.ts'
import { lookUpRecords, type Question } from '../delegation/iterative-lookup.ts'
import { classes, types } from '../wire/codes.ts'
import type { Message } from '../wire/message.ts'
import { foldCase, isWithin, type Name } from '../wire/name.ts'
import { rrsetsOf } from '../zone/rrset.ts'
import { readAnswers, type ZoneAnswer } from './read-zone-answer.ts'
import type { ServerTimes } from './server-response-times.ts'
import type { UnvalidatedAnswer } from './unvalidated-records.ts'

/** An upstream finds the name's own answer, and further steps of its chain of aliases. */
export interface Found {
  readonly answers: ReadonlyMap<Name, ZoneAnswer>
  /** This server gave the answer. */
  readonly server: string
}

/**
 * Never rejects. The text says why there is no answer. It gives up at `endsAt`, a time of its clock. `avoided` is a
 * server that gave an invalid answer before: it is only queried if there is no other.
 */
export type Upstream = (name: Name, type: number, endsAt: number, avoided?: string) => Promise<Found | string>

export interface RecursionOptions {
  readonly exchange: (question: Question, limitMs: number) => Promise<Message | undefined>
  readonly cache: DelegationCache
  readonly random: Random
  readonly times: ServerTimes
  /** Returns the time of a steady clock in ms. */
  readonly now: () => number
  /** Receives the DS answers of referrals. */
  readonly onDs: (zone: Name, hint: UnvalidatedAnswer) => void
}

export function createZoneServerQueries(options: RecursionOptions): Upstream {
  const { exchange, cache, random, times, now, onDs } = options
  const onReferral = (cut: { name: Name }, message: Message, parent: Name): void => {
    const answer = dsIn(message, cut.name, parent)
    if (answer !== undefined) onDs(cut.name, { answer, source: 'a referral' })
  }
  return async (name, type, endsAt, avoided) => {
    const firstAt = now()
    const rank = (server: string): number => (server === avoided ? Number.MAX_VALUE : times.rank(server))
    for (let attempt = 1; ; attempt++) {
      const steps = lookUpRecords(name, type, { cache, random, rank, onReferral })
      let isLost = false
      let step = steps.next()
      while (step.done !== true) {
        const { server } = step.value
        const askedAt = now()
        const message = askedAt >= endsAt ? undefined : await exchange(step.value, endsAt - askedAt)
        const answeredAt = now()
        if (answeredAt < endsAt) times.report(server, message && answeredAt - askedAt)
        isLost ||= message === undefined
        step = steps.next(message)
      }
      const { value } = step
      if (!('kind' in value)) {
        const answers = readAnswers(value.message, value.zone, foldCase(name), type, false)
        return { answers, server: value.server }
      }
      // Packets get lost, and a busy server is slow: the next attempt waits longer for each answer.
      const isLate = attempt === attemptsMax || now() - firstAt > retriesMs
      if (!isLost || isLate || now() >= endsAt) return value.why
    }
  }
}

/** Clients get an answer after 4.5 s at most. */
const retriesMs = 2500
const attemptsMax = 3

/** The signed DS records of a referral, or the proof that there are none (RFC 4035 §3.1.4). */
function dsIn(message: Message, zone: Name, parent: Name): ZoneAnswer | undefined {
  if (message.answers.length > 0) return undefined
  const sets = rrsetsOf(
    message.authorities
      .slice(0, 100)
      .filter(({ name, class: code }) => code === classes.IN && isWithin(foldCase(name), parent)),
  ).filter(({ signatures }) => signatures.length > 0)
  const ds = sets.find(({ name, type }) => type === types.DS && foldCase(name) === zone)
  if (ds !== undefined) return { kind: 'answer', sets: [ds], authorities: [], zone: parent }
  const proofs = sets.filter(({ type }) => type === types.NSEC || type === types.NSEC3)
  return proofs.length === 0 ? undefined : { kind: 'nodata', sets: [], authorities: proofs, zone: parent }
}
