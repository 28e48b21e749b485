// Validates records, cheapest check first.
//
// The order is: format and bounds, expiry, the rules of the key space, the signature (0.1 ms), and for names
// the proof (some ms, and possibly a wait for a block). A record arrives many times, from each replica and with
// each update, so valid records are remembered by a hash of all their bytes. Invalid ones are not remembered:
// their senders are soon banned. The partition store uses `resultOf` and stores only valid records.

import { createHash } from 'node:crypto'
import type { LRUCache } from 'lru-cache'
import { boundedCache } from '../../base/cache-bound.ts'
import type { Meter } from '../../base/meter.ts'
import type { PeerId } from '../peer-id.ts'
import type { Verify } from '../signature.ts'
import { type RuleViolation, spaceOf, spaces, violationOf } from './key-spaces.ts'
import type { MisbehaviourScores } from './misbehaviour-scores.ts'
import { encodeRecord, hasGoodSignature, type SignedRecord } from './record.ts'
import { type DateOf, oneClock } from './wall-clock.ts'

export type Attribution = {
  /**
   * Height of the proving block; 1 if the chain vouches for the publisher, and 0 if only the publisher vouches for the
   * record.
   */
  readonly proofHeight: number
  /** The record uses the quota of this owner. */
  readonly owner: string
}

export type Reason =
  RuleViolation | 'expired' | 'forged' | 'too-long' | 'unjudged' | 'unknown-space' | 'unproved'
export type ValidationResult =
  | { readonly kind: 'good'; readonly attribution: Attribution }
  | { readonly kind: 'bad'; readonly reason: Reason }

/** False means proved wrong. Undefined means that it cannot be decided here, for example without the block header. */
export type ProofResult = { readonly height: number; readonly owner: string } | false | undefined

export type ValidationOptions = {
  verify: Verify
  /** Checks whether the registry confirms a `name/` record whose signature is valid. It never rejects. */
  checkProof: (record: SignedRecord) => ProofResult | Promise<ProofResult>
  /** Records of a publisher that the chain knows, such as an edge with a stake, are evicted after those of others. */
  isKnownPublisher?: (publisher: PeerId) => boolean
  dateOf?: DateOf
  /** Size of the cache of valid records, at about 200 bytes each. */
  rememberedMax?: number
}

/** A publisher's clock may be ahead of this one. */
const skewMs = 5 * 60_000
/**
 * Reasons that do not indicate misbehaviour of the sender: clocks differ, software is newer, blocks arrive
 * late.
 */
const blameless: ReadonlySet<Reason> = new Set<Reason>(['expired', 'too-long', 'unjudged', 'unknown-space'])

export class RecordValidator {
  readonly #options: ValidationOptions
  readonly #remembered: LRUCache<string, Attribution>

  constructor(options: ValidationOptions) {
    this.#options = options
    this.#remembered = boundedCache(options.rememberedMax ?? 16_384)
  }

  /** Returns a promise only if a proof must be checked. */
  validate(record: SignedRecord, now: number): ValidationResult | Promise<ValidationResult> {
    const space = spaceOf(record.key)
    if (space === undefined) return bad('unknown-space')
    const date = (this.#options.dateOf ?? oneClock)(now)
    if (record.expiresAt <= date) return bad('expired')
    if (record.expiresAt > date + spaces[space].ttlMsMax + skewMs) return bad('too-long')
    const violation = violationOf(space, record)
    if (violation) return bad(violation)
    const name = createHash('sha256').update(encodeRecord(record)).digest('base64')
    const known = this.#remembered.peek(name)
    if (known) return this.#good(name, known)
    const { verify, checkProof, isKnownPublisher } = this.#options
    if (!hasGoodSignature(record, verify)) return bad('forged')
    if (!spaces[space].isProved) {
      const proofHeight = isKnownPublisher?.(record.publisher) ? 1 : 0
      return this.#good(name, { proofHeight, owner: record.publisher })
    }
    const toResult = (proof: ProofResult): ValidationResult =>
      proof
        ? this.#good(name, { proofHeight: proof.height, owner: proof.owner })
        : bad(proof === false ? 'unproved' : 'unjudged')
    const proof = checkProof(record)
    return proof instanceof Promise ? proof.then(toResult) : toResult(proof)
  }

  /** Returns undefined for an invalid record, and for a name that has not been validated before. */
  resultOf(record: SignedRecord, now: number): Attribution | undefined {
    const result = this.validate(record, now)
    return !(result instanceof Promise) && result.kind === 'good' ? result.attribution : undefined
  }

  #good(name: string, attribution: Attribution): ValidationResult {
    this.#remembered.set(name, attribution)
    return { kind: 'good', attribution }
  }
}

function bad(reason: Reason): ValidationResult {
  return { kind: 'bad', reason }
}

export type RecordGate = { validator: RecordValidator; scores: MisbehaviourScores; meter: Meter }

/**
 * Returns the valid ones of the records that `from` sent in one frame; a promise only if proofs must be
 * checked. The first record that no honest peer would send raises the sender's score and ends the frame, so a
 * frame of forged records costs one check instead of hundreds.
 */
export function acceptRecords(
  records: readonly SignedRecord[],
  from: PeerId,
  now: number,
  { validator, scores, meter }: RecordGate,
): SignedRecord[] | Promise<SignedRecord[]> {
  const results: (ValidationResult | Promise<ValidationResult>)[] = []
  for (const record of records) {
    const result = validator.validate(record, now)
    results.push(result)
    if (!(result instanceof Promise) && isMisbehaviour(result)) break
  }
  const select = (all: readonly ValidationResult[]): SignedRecord[] => {
    for (const result of all) if (result.kind === 'bad') meter.count(`records.refused.${result.reason}`)
    if (all.some(isMisbehaviour)) scores.penalise(from, now)
    return records.filter((_, i) => all[i]?.kind === 'good')
  }
  return results.some(result => result instanceof Promise)
    ? Promise.all(results).then(select)
    : select(results as ValidationResult[])
}

/** Whether a peer is penalised for sending a record with this result. */
export function isMisbehaviour(result: ValidationResult): boolean {
  return result.kind === 'bad' && !blameless.has(result.reason)
}
