// An excerpt of a log has the changes that decide some names, without their writes to other names (docs/design/dns.md).
//
// Shortening a change breaks its signature, so an excerpt is only an edge's claim. A proof is the signed changes
// behind some of its sets.

import { Fault } from '../../base/fault.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { type Change, inOrder, type LogId, readChange, signedWrite, type Write } from './change.ts'
import { ChangeLog, type IsOwner, type SignerOf } from './change-log.ts'
import { neededWrites } from './merge-writes.ts'
import { type RecordSet, setKey } from './record-sets.ts'
import { relatedNames } from './related-names.ts'
import type { ChangeExcerpt, SignedChange } from './signed-change.ts'

export type SetName = Pick<RecordSet, 'name' | 'type'>

/** A client reads the log in pages if it needs more. */
const bytesMax = { excerpt: 1024 * 1024, proof: 4 * 1024 * 1024 }
/** Concurrent changes share a sequence number, so the count of a log may exceed its highest one. */
const concurrentMax = 64

/** Returns what `author` needs to change `names`. Faults: bytes/too-large, and one for an invalid name. */
export function* excerptOf(log: ChangeLog, names: readonly string[], author: string): Work<ChangeExcerpt[]> {
  const written = new Map<Change, object[]>(log.setters.map(change => [change, []]))
  let bytes = 0
  const count = (part: object): void => {
    bytes += JSON.stringify(part).length
    if (bytes > bytesMax.excerpt) throw tooLarge(log)
  }
  for (const name of relatedNames(log, names)) {
    for (const { change, write } of log.loggedSetsAt(name).flatMap(neededWrites)) {
      count(write)
      written.set(change, [...(written.get(change) ?? []), signedWrite(write)])
      yield
    }
  }
  const authors = new Set([author, ...[...written.keys()].map(({ by }) => by)])
  const changes = [...new Set([...written.keys(), ...changesAbout(log, authors)])].sort(inOrder)
  const ids = new Set(changes.map(({ id }) => id))
  return changes.map(change => {
    const { id, signed: _signed, writes: _writes, revoke, ...rest } = change
    const head = { ...rest, revoke: revoke && { ...revoke, kept: revoke.kept.filter(one => ids.has(one)) } }
    count(head)
    return { id, body: JSON.stringify({ ...head, writes: written.get(change) ?? [] }) }
  })
}

/** Returns a log that is right only about the names of the excerpt. Faults: bytes/*. */
export function logOfExcerpt(id: LogId, excerpt: readonly ChangeExcerpt[], count: number): ChangeLog {
  const changes = excerpt.map(({ id, body }) => ({ ...readChange({ body, signature: '' }), id }))
  return runToEnd(new ChangeLog(id).withVerified(changes)).withCount(count)
}

/** Returns the signed changes that decide `sets`, and the newest change. Fault bytes/too-large. */
export function proofOf(log: ChangeLog, sets: readonly SetName[]): SignedChange[] {
  const writes = sets.flatMap(set => log.loggedSet(set) ?? []).flatMap(neededWrites)
  const own = [...writes.map(({ change }) => change), ...log.changes.slice(-1)]
  const changes = [...new Set([...own, ...changesAbout(log, new Set(own.map(({ by }) => by)))])]
  if (changes.reduce((sum, { signed }) => sum + signed.body.length, 0) > bytesMax.proof) throw tooLarge(log)
  return changes.map(({ signed }) => signed)
}

/** Returns the log that a proof gives for `sets`. Faults as `ChangeLog.add`. */
export function logOfProof(
  id: LogId,
  proof: readonly SignedChange[],
  sets: readonly SetName[],
  check: { readonly signerOf: SignerOf; readonly date: number; readonly isOwner: IsOwner | undefined },
): ChangeLog {
  const keys = new Set(sets.map(setKey))
  const isWanted = (write: Write): boolean => keys.has(setKey(write))
  // The signature is checked against the id, which covers the writes that are left out too.
  const changes = proof.map(readChange).map(change => ({ ...change, writes: change.writes.filter(isWanted) }))
  const { signerOf, date, isOwner = account => account === id.owner } = check
  return runToEnd(new ChangeLog(id).addRead(changes, signerOf, date, isOwner))
}

/** Whether all that a change of `sets` takes over from an excerpt is in the log of a proof. */
export function isProved(excerpt: ChangeLog, proved: ChangeLog, sets: readonly SetName[]): boolean {
  const taken = (log: ChangeLog): string =>
    JSON.stringify(sets.map(set => [log.entriesOf(set.name, set.type), log.stampsOf(set)]))
  return excerpt.count <= proved.count + concurrentMax && taken(excerpt) === taken(proved)
}

function changesAbout(log: ChangeLog, keys: ReadonlySet<string>): Change[] {
  return log.keyChanges.filter(({ grant, revoke }) => [grant, revoke].some(one => one && keys.has(one.id)))
}

const tooLarge = ({ id }: ChangeLog): Fault =>
  new Fault('bytes/too-large', `these records of ${id.domain} do not fit into one response`)
