// Notes of previews and kept versions as a kind in the table of signed statements (services/statement-table.ts).

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { noteText, signerOfNote } from '../../registry-contract/signed/version-note.ts'
import type { StatementKind, Statements } from '../statement-table.ts'
import { publisherApi } from './api/publisher.ts'

export interface StoredNote {
  /** Owner of the name. The note becomes invalid when that changes. */
  readonly owner: string
  /** The signer, stored to avoid signature recovery on requests and at startup. */
  readonly by: string
  readonly note: VersionNote
  /** Whether an edge has checked that the signer may use the earlier code of the list. Not every release does. */
  readonly isCodeChecked?: true | undefined
}

export interface KeptName {
  /** Unchanged when the name is inherited. */
  readonly owner: string
  readonly root: string | undefined
}

export interface NoteRules {
  readonly network: string
  /** Returns undefined for a name that is not registered, or that the operator refuses. */
  readonly nameOf: (label: string) => KeptName | undefined
  readonly mayPublish: (account: string, label: string) => boolean
  readonly mayPreview: (account: string, label: string) => boolean
  readonly hasEverActed: (account: string, label: string) => boolean
  /** 0 if previews are disabled. */
  readonly previewTtlMs: number
  /** Returns the system time, because notes outlive the process. */
  readonly now: () => number
}

const previewsMax = 20
/** Tolerated clock skew between publishers and edges. */
const aheadMsMax = 300_000
const note = publisherApi.keepVersions.body
export const noteSchema = v.object({ owner: v.string(), by: v.string(), note })

export const branchOf = ({ versions }: VersionNote): string | undefined => versions[0]!.branch
export const newestFirst = (a: StoredNote, b: StoredNote): number => b.note.at - a.note.at
export const listSubject = 'live'
const refused = (what: string): Fault => new Fault('publish/refused', what)

export function storedNote(network: string, label: string, owner: string, note: VersionNote): StoredNote {
  return { owner, by: signerOfNote(network, label, note) ?? '', note }
}

/** `onAdded` must call `trimNotes`. */
export function noteKind(rules: NoteRules, onAdded: NonNullable<StatementKind<StoredNote>['onAdded']>) {
  const { network, nameOf, now } = rules
  return {
    name: 'versions',
    schema: v.object({ ...noteSchema.entries, isCodeChecked: v.optional(v.literal(true)) }),
    subjectOf: ({ note }) =>
      note.isPreview ? `${note.versions[0]!.root} ${branchOf(note) ?? ''}` : listSubject,
    judge(label, stored, known) {
      const { owner, by, note } = stored
      if (nameOf(label)?.owner !== owner) throw new Fault('name/invalid', `this edge serves no name ${label}`)
      if (note.isPreview && rules.previewTtlMs === 0) throw refused('this edge does not serve previews')
      // The time of a preview decides when it expires. That of the list of kept versions only orders the lists.
      if (note.isPreview ? isAhead(rules, note) : !isPlausibleTime(note.at, now()))
        throw refused('the date is in the future: is one of the clocks wrong?')
      if (known !== undefined && stays(rules, label, known, note) && !isLater(stored, known)) return 'old'
      const isSigned = signerOfNote(network, label, note) === by
      if (isSigned && (note.isPreview ? rules.mayPreview : rules.mayPublish)(by, label)) return 'new'
      if (isSigned && !note.isPreview && rules.hasEverActed(by, label)) return 'unproven'
      throw unsigned(label)
    },
    isNeeded: (label, { owner }) => (nameOf(label)?.owner ?? owner) === owner,
    onAdded,
  } satisfies StatementKind<StoredNote> as StatementKind<StoredNote>
}

export const unsigned = (label: string): Fault =>
  refused(`no publisher of ${label} has signed the list of versions`)

/** The list of kept versions outlasts the rights of its signer, so that the others can still roll back. */
export function counts(rules: NoteRules, label: string, { owner, by, note }: StoredNote): boolean {
  return rules.nameOf(label)?.owner === owner && (!note.isPreview || rules.mayPreview(by, label))
}

/** Deletes the notes of a name that no longer count, and the previews for which it has no room. */
export function trimNotes(
  rules: NoteRules,
  notes: Statements<StoredNote>,
  label: string,
  added: StoredNote,
): void {
  const all = notes.of(label).sort(newestFirst)
  const staying = all.filter(one => stays(rules, label, one, added.note))
  const previews = staying.filter(({ note }) => note.isPreview)
  const current = previews.filter(({ note }) => note.at + rules.previewTtlMs > rules.now())
  // The newest preview of each branch outlasts the older ones of all branches.
  const newest = current.filter(
    one => current.find(({ note }) => branchOf(note) === branchOf(one.note)) === one,
  )
  // Expired previews stay while there is room, because the clock may be ahead.
  const surplus = [...new Set([...newest, ...current, ...previews])].slice(previewsMax)
  for (const one of all) if (!staying.includes(one) || surplus.includes(one)) notes.delete(label, one)
}

/** A preview that was signed while the clocks were ahead is replaced by any new one of its branch. */
function stays(rules: NoteRules, label: string, known: StoredNote, added: VersionNote): boolean {
  const { note } = known
  const givesWay =
    added.isPreview && note.isPreview && isAhead(rules, note) && branchOf(note) === branchOf(added)
  return counts(rules, label, known) && !givesWay
}

const isAhead = ({ now }: NoteRules, { at }: VersionNote): boolean => at > now() + aheadMsMax

/** Two publishers may sign the same time, and all edges must choose the same note. */
function isLater({ note, isCodeChecked }: StoredNote, known: StoredNote): boolean {
  if (note.at !== known.note.at) return note.at > known.note.at
  const [text, knownText] = [noteText('', '', note), noteText('', '', known.note)]
  return text === knownText ? isCodeChecked === true && !known.isCodeChecked : text > knownText
}
