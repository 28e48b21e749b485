// Full recursion: queries the servers of the root, then those of each zone towards the name.
//
// The iterator in resolver/delegation decides which questions are needed; this file sends them and reads the last
// answer. The DS records of a referral are passed on, which saves a question for each zone.

import type { Random } from '../../base/random.ts'
import type { DelegationCache } from '../../resolver/delegation/delegation-cache.ts'
import { lookUpRecords } from '../../resolver/delegation/iterative-lookup.ts'
import { type Exchange, runLookup } from '../../resolver/delegation/run-lookup.ts'
import type { ServerTimes } from '../../resolver/delegation/server-response-times.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { foldCase, isWithin, type Name } from '../../resolver/wire/name.ts'
import { rrsetsOf } from '../../resolver/zone/rrset.ts'
import { proofTypes, readAnswers, type ZoneAnswer } from './read-zone-answer.ts'
import type { UnvalidatedAnswer } from './unvalidated-records.ts'

/** An upstream finds the name's own answer, and further steps of its chain of aliases. */
export interface Found {
  readonly answers: ReadonlyMap<Name, ZoneAnswer>
  /** Server that answered. */
  readonly server: string
}

/**
 * Never rejects. The text says why there is no answer. It gives up at `endsAt`, a time of its clock, or when `signal`
 * aborts. `avoided` are servers that gave an invalid answer before: they are only queried if there is no other.
 */
export type Upstream = (
  name: Name,
  type: number,
  endsAt: number,
  avoided?: readonly string[],
  signal?: AbortSignal,
) => Promise<Found | string>

export interface RecursionOptions {
  readonly exchange: Exchange
  readonly cache: DelegationCache
  readonly random: Random
  readonly times: ServerTimes
  /** Monotonic clock in ms. */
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
  return async (name, type, endsAt, avoided, signal) => {
    const steps = lookUpRecords(name, type, { cache, random, times, avoided, onReferral })
    const found = await runLookup(steps, exchange, () => endsAt - now(), signal)
    if ('kind' in found) return found.why
    return {
      answers: readAnswers(found.message, found.zone, foldCase(name), type, false),
      server: found.server,
    }
  }
}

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
  const proofs = sets.filter(({ type }) => proofTypes.has(type))
  return proofs.length === 0 ? undefined : { kind: 'nodata', sets: [], authorities: proofs, zone: parent }
}
