// Earlier lists of kept versions, which name the files, messages and commits of versions that are offline.
//
// An edge copies every tenth list, and each list that a shorter one replaces, or one that describes the same files
// differently, with its publisher's signature. These lists keep no version online.

import { Fault, unlessFault } from '../../base/fault.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { withoutCode } from '../../registry-contract/signed/earlier-code.ts'
import {
  deletesEarlier,
  keptVersionsMax,
  type NotedVersion,
  type VersionNote,
} from '../../registry-contract/signed/noted-versions.ts'
import { signerOfNote } from '../../registry-contract/signed/version-note.ts'
import type { StatementKind, Statements } from '../statement-table.ts'
import { pastListsMax } from './api/publisher.ts'
import {
  counts,
  type NoteRules,
  newestFirst,
  noteSchema,
  type StoredNote,
  unsigned,
} from './note-statements.ts'

export interface PastLists {
  /** Call it for each new note. */
  keep(label: string, added: StoredNote, replaced?: StoredNote): void
  /** Returns the newest first. */
  of(label: string): VersionNote[]
  /** Returns the roots of the last ten versions, online or not. `present` is the list of kept versions. */
  lastRoots(label: string, present: StoredNote): string[]
}

export async function openPastLists(
  rules: NoteRules,
  table: { open(kind: StatementKind<StoredNote>): Promise<Statements<StoredNote>> },
): Promise<PastLists> {
  const listsOf = (label: string): StoredNote[] =>
    lists
      .of(label)
      .filter(stored => counts(rules, label, stored))
      .sort(newestFirst)
  const lists: Statements<StoredNote> = await table.open({
    name: 'past-versions',
    schema: noteSchema,
    subjectOf: ({ owner, note }) => `${owner} ${note.at}`,
    judge(label, stored, known) {
      const { by, note } = stored
      if (note.isPreview || !counts(rules, label, stored) || !isPlausibleTime(note.at, rules.now()))
        throw new Fault('publish/refused', `this is no list of the versions of ${label}`)
      if (known !== undefined && known.note.signature >= note.signature) return 'old'
      if (note.at < (listsOf(label)[pastListsMax - 1]?.note.at ?? 0)) return 'old'
      if (signerOfNote(rules.network, label, note) !== by) throw unsigned(label)
      if (rules.mayPublish(by, label)) return 'new'
      if (rules.hasEverActed(by, label)) return 'unproven'
      throw unsigned(label)
    },
    isNeeded: (label, { owner }) => (rules.nameOf(label)?.owner ?? owner) === owner,
    onAdded(label) {
      const staying = listsOf(label).slice(0, pastListsMax)
      for (const one of lists.of(label)) if (!staying.includes(one)) lists.delete(label, one)
    },
  })
  return {
    keep(label, added, replaced) {
      // A full or damaged table must not stop the publication.
      const copy = (list: StoredNote) => unlessFault(() => lists.add(label, list, true))
      const isNeeded = (last: VersionNote) => leavesOut(added.note, last) || redescribes(added.note, last)
      if (!added.note.isPreview && replaced && isNeeded(replaced.note)) copy(replaced)
      const last = added.note.versions[keptVersionsMax - 1]
      if (added.note.isPreview || !(last?.commit ?? last?.message)) return
      const copied = listsOf(label).flatMap(({ note }) => note.versions.map(textOf))
      if (!copied.includes(textOf(last))) copy(added)
    },
    of: label => listsOf(label).map(({ note }) => note),
    lastRoots(label, present) {
      const notes = counts(rules, label, present) ? [present, ...listsOf(label)].map(({ note }) => note) : []
      const staying = notes.slice(0, notes.findIndex(deletesEarlier) + 1 || undefined)
      return [...new Set(staying.flatMap(rootsOf))].slice(0, keptVersionsMax)
    },
  }
}

const textOf = (version: NotedVersion): string => JSON.stringify(withoutCode(version))
const rootsOf = ({ versions }: VersionNote): string[] => versions.map(({ root }) => root)

/** Whether earlier files are published again in other words. A further commit of the live files is no publication. */
function redescribes({ versions: [next] }: VersionNote, { versions }: VersionNote): boolean {
  const last = versions.find(({ root }) => root === next!.root)
  return !!last && (last.message !== next!.message || (last !== versions[0] && last.commit !== next!.commit))
}

/** Whether the next list alone no longer tells which files stay. */
function leavesOut(next: VersionNote, last: VersionNote): boolean {
  if (deletesEarlier(next) || next.versions.length === keptVersionsMax) return false
  return deletesEarlier(last) || !new Set(rootsOf(last)).isSubsetOf(new Set(rootsOf(next)))
}
