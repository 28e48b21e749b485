// The previews and earlier versions of sites that this edge serves at hosts of their own, by the notes of publishers.
//
// The list of kept versions counts only while it contains the version that the name points to. So it ends with an
// unpublish, also at an edge that was off then. All notes end when the name is sold.
//
// A version runs with secrets, so rights are checked at each request. A preview counts while its signer may make one.
// An earlier version counts only if the chain shows that an account which is still trusted made it live.

import type { ClockHistory } from '../../base/clock-history.ts'
import { Fault } from '../../base/fault.ts'
import { branchLabel, versionLabel } from '../../edge/sites/version-hosts.ts'
import {
  codeKeptMs,
  type EarlierCode,
  endOfDay,
  findEarlierCode,
} from '../../registry-contract/signed/earlier-code.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import type { Statements } from '../statement-table.ts'
import {
  branchOf,
  counts,
  listSubject,
  type NoteRules,
  newestFirst,
  type StoredNote,
  storedNote,
  unsigned,
} from './note-statements.ts'

export interface FoundVersion {
  readonly root: string
  readonly isPreview: boolean
  readonly branchLabel?: string
}

export interface KeptVersionsOptions extends NoteRules {
  readonly notes: Statements<StoredNote>
  /** Whether an account that is still trusted made the version live (live-history.ts). */
  readonly wasLive: (label: string, root: string) => Promise<boolean>
  readonly clockHistory: Pick<ClockHistory, 'hasAge'>
}

/** Bounds the look-ups for a missing script. */
const earlierMax = 3

export class KeptVersions {
  readonly #options: KeptVersionsOptions

  constructor(options: KeptVersionsOptions) {
    this.#options = options
  }

  /** Stores the note of a client, and returns it if it is new. Faults: name/invalid, publish/refused, store/full. */
  add(label: string, note: VersionNote, isCodeChecked = false): StoredNote | undefined {
    const { network, nameOf, notes } = this.#options
    const name = nameOf(label)
    if (name === undefined) throw new Fault('name/invalid', `this edge serves no name ${label}`)
    const stored = {
      ...storedNote(network, label, name.owner, note),
      ...(isCodeChecked && { isCodeChecked }),
    }
    const verdict = notes.add(label, stored)
    if (verdict === 'unproven') throw unsigned(label)
    return verdict === 'new' ? stored : undefined
  }

  expiryOf({ isPreview, at }: VersionNote): number | undefined {
    return isPreview ? at + this.#options.previewTtlMs : undefined
  }

  isIntact(): boolean {
    return this.#options.notes.isIntact()
  }

  /** Call it before saying that a version does not exist. Fault net/unreachable while the list is damaged. */
  requireIntact(): void {
    this.#options.notes.requireIntact()
  }

  /** Returns the time that the next list of kept versions must exceed. The last list may no longer count. */
  listedAt(label: string): number | undefined {
    return this.#options.notes.get(label, listSubject)?.note.at
  }

  /** Returns the notes that count now, the newest first. */
  notesOf(label: string, date?: number): readonly VersionNote[] {
    return this.signedNotesOf(label, date).map(({ note }) => note)
  }

  /** As `notesOf`, with the signers. */
  signedNotesOf(label: string, date = this.#options.now()): readonly StoredNote[] {
    const { notes, nameOf } = this.#options
    const counting = notes.of(label).filter(stored => counts(this.#options, label, stored))
    return counting
      .sort(newestFirst)
      .filter(({ note }) =>
        note.isPreview
          ? this.expiryOf(note)! > date
          : note.versions.some(({ root }) => root === nameOf(label)?.root),
      )
  }

  /** Whether a note names the host. `find` decides whether its version may run. */
  has(label: string, hostLabel: string): boolean {
    return this.#named(label, hostLabel).length > 0
  }

  /**
   * A version that has been live counts as a preview only at its branch's host, not at its own. Fault
   * net/unreachable if the version may be in the damaged part of the list.
   */
  async find(label: string, hostLabel: string): Promise<FoundVersion | undefined> {
    const named = this.#named(label, hostLabel)
    const kept = named.find(({ isPreview }) => !isPreview)
    if (kept !== undefined && (await this.mayRun(label, kept.root))) return kept
    const preview = named.find(({ isPreview }) => isPreview)
    if (preview === undefined) this.requireIntact()
    return preview
  }

  /** Whether a preview is known only from accounts that could not make it live. */
  isIsolated(label: string, root: string): boolean {
    const { notes, mayPublish } = this.#options
    return !notes
      .of(label)
      .some(({ by, note }) => note.isPreview && note.versions[0]!.root === root && mayPublish(by, label))
  }

  /** Whether a kept version may run with the secrets of the live one. */
  async mayRun(label: string, root: string): Promise<boolean> {
    return this.#options.nameOf(label)?.root === root || this.#options.wasLive(label, root)
  }

  /** Returns the days that have not expired, or nothing unless the name points to `root`. */
  earlierCode(label: string, root: string | undefined): EarlierCode | undefined {
    const { nameOf, clockHistory } = this.#options
    const code = nameOf(label)?.root === root ? this.listedCode(label) : undefined
    const days = code?.days.filter(day => !clockHistory.hasAge(endOfDay(day), codeKeptMs)) ?? []
    return code && days.length > 0 ? { root: code.root, days } : undefined
  }

  /** As `earlierCode`, even if it has expired. */
  listedCode(label: string): EarlierCode | undefined {
    const list = this.#listOf(label)
    return list?.isCodeChecked && findEarlierCode(list.note.versions)
  }

  /**
   * Returns the versions whose code `earlierCode` may lack, or nothing unless the name points to `root`. Ask `mayRun`
   * before a request goes to one of them.
   */
  earlierRoots(label: string, root: string): string[] {
    const { nameOf, clockHistory } = this.#options
    const list = nameOf(label)?.root === root ? this.#listOf(label) : undefined
    if (list === undefined || clockHistory.hasAge(list.note.at, codeKeptMs)) return []
    const isWhole = list.note.versions[0]!.root === root && this.listedCode(label)?.isPartial === false
    return isWhole ? [] : this.earlierVersions(label).slice(0, earlierMax)
  }

  /** Returns the roots of the kept versions without the live one, the newest first. */
  earlierVersions(label: string): string[] {
    const live = this.#options.nameOf(label)?.root
    const versions = this.#listOf(label)?.note.versions ?? []
    return versions.flatMap(({ root }) => (root === live ? [] : root))
  }

  /** Returns the roots to store. Whatever is listed stays, and a full store refuses the next upload. */
  *roots(): Generator<string> {
    for (const label of this.labels()) {
      const live = this.#options.nameOf(label)?.root
      const versions = this.notesOf(label).flatMap(note => note.versions)
      for (const root of new Set(versions.map(one => one.root))) if (root !== live) yield root
      const code = this.earlierCode(label, live)
      if (code !== undefined) yield code.root
    }
  }

  /** Returns the roots of the previews that are back online if their signers regain the right. */
  suspendedRoots(label: string): string[] {
    const { notes, nameOf, mayPreview, now } = this.#options
    const isSuspended = ({ owner, by, note }: StoredNote): boolean =>
      note.isPreview &&
      owner === nameOf(label)?.owner &&
      this.expiryOf(note)! > now() &&
      !mayPreview(by, label)
    return notes.of(label).flatMap(one => (isSuspended(one) ? one.note.versions[0]!.root : []))
  }

  /** Returns the roots of the last list of each name, also of an expired one. A renewal brings them back. */
  listedRoots(): string[] {
    const lists = this.labels().flatMap(label => this.#options.notes.get(label, listSubject) ?? [])
    return lists.flatMap(({ note }) => note.versions.map(({ root }) => root))
  }

  labels(): string[] {
    return this.#options.notes.labels()
  }

  #listOf(label: string): StoredNote | undefined {
    return this.signedNotesOf(label).find(({ note }) => !note.isPreview)
  }

  #named(label: string, hostLabel: string): FoundVersion[] {
    return this.notesOf(label).flatMap(note => {
      const { versions, isPreview } = note
      const branch = isPreview ? branchOf(note) : undefined
      const ofBranch = branch === undefined ? undefined : branchLabel(branch, label)
      const version =
        ofBranch === hostLabel
          ? versions[0]
          : versions.find(({ root }) => versionLabel(root, label) === hostLabel)
      return version === undefined
        ? []
        : { root: version.root, isPreview, ...(ofBranch && { branchLabel: ofBranch }) }
    })
  }
}
