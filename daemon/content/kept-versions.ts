// The previews and earlier versions of sites that this edge serves at hosts of their own, by the notes of publishers.
//
// The list of kept versions counts only while it contains the version that the name points to. So it ends with an
// unpublish, also at an edge that was off then. All notes end when the name is sold.
//
// A version runs with secrets, so rights are checked at each request. A preview counts while its signer may publish. An
// earlier version counts only if the chain shows that an account which is still trusted made it live.

import { LRUCache } from 'lru-cache'
import type { VersionNote } from '../../base/api/publisher.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { branchLabel, versionLabel } from '../../edge/sites/version-hosts.ts'
import { signerOfNote } from '../../registry-contract/signed/version-note.ts'

export interface KeptName {
  /** It stays the same when the name is inherited. */
  readonly owner: string
  /** The owner, after those from whom it inherited the name. */
  readonly owners: readonly string[]
  /** These accounts may publish now. */
  readonly publishers: readonly string[]
  readonly root: string | undefined
}

export interface FoundVersion {
  readonly root: string
  readonly isPreview: boolean
}

export interface KeptVersionsOptions {
  readonly network: string
  /** Returns undefined for a name that is not registered, or that the operator refuses. */
  readonly nameOf: (label: string) => KeptName | undefined
  /** Whether an account that is still trusted made the version live (live-history.ts). */
  readonly wasLive: (label: string, root: string) => Promise<boolean>
  /** It is 0 if previews are off. */
  readonly previewTtlMs: number
  /** This edge stores at most this much of the previews and earlier versions of one name. */
  readonly bytesMax: number
  /** Returns the size of a version that this edge stores completely. */
  readonly sizeOf: (root: string) => number | undefined
  /** Returns the system time, because notes outlive the process. */
  readonly now: () => number
}

export interface NotesOfName {
  readonly label: string
  readonly owner: string
  /** The newest note comes first. */
  readonly notes: readonly VersionNote[]
}

const previewsMax = 20
/** Whoever wants to fill this list must pay the rent of as many names. */
const namesMax = 5000
/** The clocks of publishers and edges may differ by this. */
const aheadMsMax = 300_000
/** A page that was opened this many publications ago still finds its hashed files. */
const earlierMax = 3

export class KeptVersions {
  readonly #options: KeptVersionsOptions
  readonly #names = new LRUCache<string, NotesOfName>({ max: namesMax })
  /** A size stays known after its version is released, so that the version is not fetched again and again. */
  readonly #sizes = new LRUCache<string, number>({ max: 10 * namesMax })
  readonly #signers = new WeakMap<VersionNote, string>()

  constructor(options: KeptVersionsOptions, restored: readonly NotesOfName[] = []) {
    this.#options = options
    for (const entry of restored) this.#names.set(entry.label, entry)
  }

  /** Returns whether the note is new. Faults: name/invalid, publish/refused. */
  add(label: string, note: VersionNote, isFromEdge = false): boolean {
    const { nameOf, previewTtlMs, now } = this.#options
    const name = nameOf(label)
    if (name === undefined) throw new Fault('name/invalid', `this edge serves no name ${label}`)
    if (note.isPreview && previewTtlMs === 0) throw refused('this edge serves no previews')
    const isAhead = ({ at }: VersionNote): boolean => at > now() + aheadMsMax
    // The time of a preview decides when it expires. That of the list of kept versions only orders the lists.
    if (note.isPreview ? isAhead(note) : !isPlausibleTime(note.at, now()))
      throw refused('the date is in the future: is one of the clocks wrong?')
    const known = this.#names.get(label)
    // A preview that was signed while the clocks were ahead gives way to a new one of its branch.
    const givesWay = (other: VersionNote): boolean =>
      note.isPreview && other.isPreview && isAhead(other) && branchOf(other) === branchOf(note)
    const before =
      known?.owner === name.owner
        ? known.notes.filter(other => this.#stays(label, name, other) && !givesWay(other))
        : []
    const replaced = before.find(other => subjectOf(other) === subjectOf(note))
    if (replaced !== undefined && replaced.at >= note.at) return false
    const signers = [...name.publishers, ...(isFromEdge && !note.isPreview ? name.owners : [])]
    if (!signers.includes(this.#signerOf(label, note)))
      throw refused(`no publisher of ${label} has signed the list of versions`)
    const all = [note, ...before.filter(other => other !== replaced)].sort((a, b) => b.at - a.at)
    const previews = all.filter(other => other.isPreview && this.expiryOf(other)! > now())
    // The newest preview of each branch outlasts the older ones of all branches.
    const isNewest = (one: VersionNote): boolean =>
      previews.find(other => branchOf(other) === branchOf(one)) === one
    // Expired previews stay while there is room, because the clock may be ahead.
    const expired = all.filter(other => other.isPreview && !previews.includes(other))
    const kept = [...previews.filter(isNewest), ...previews.filter(one => !isNewest(one)), ...expired].slice(
      0,
      previewsMax,
    )
    const notes = all.filter(other => !other.isPreview || kept.includes(other))
    this.#names.set(label, { label, owner: name.owner, notes })
    return notes.includes(note)
  }

  /** Adds the notes of another edge, and skips those that are refused. Returns whether any was new. */
  addAll(label: string, notes: readonly VersionNote[]): boolean {
    const isAdded = (note: VersionNote): boolean => {
      try {
        return this.add(label, note, true)
      } catch (error) {
        if (isFault(error)) return false
        throw error
      }
    }
    return notes
      .slice(0, previewsMax + 1)
      .map(isAdded)
      .includes(true)
  }

  expiryOf({ isPreview, at }: VersionNote): number | undefined {
    return isPreview ? at + this.#options.previewTtlMs : undefined
  }

  /** Returns the time that the next list of kept versions must exceed. The last list may no longer count. */
  listedAt(label: string): number | undefined {
    return this.#names.peek(label)?.notes.find(note => !note.isPreview)?.at
  }

  /** Returns the notes that count now, the newest first. */
  notesOf(label: string): readonly VersionNote[] {
    const known = this.#names.peek(label)
    const name = known && this.#options.nameOf(label)
    if (name === undefined || known?.owner !== name.owner) return []
    return known.notes.filter(note =>
      note.isPreview
        ? this.expiryOf(note)! > this.#options.now()
        : note.versions.some(({ root }) => root === name.root),
    )
  }

  /** Whether a note names the host. `find` decides whether its version may run. */
  has(label: string, hostLabel: string): boolean {
    return this.#named(label, hostLabel).length > 0
  }

  /** A version that has been live is no preview at its own host, but still is one at that of its branch. */
  async find(label: string, hostLabel: string): Promise<FoundVersion | undefined> {
    const named = this.#named(label, hostLabel)
    const kept = named.find(({ isPreview }) => !isPreview)
    return kept !== undefined && (await this.mayRun(label, kept.root))
      ? kept
      : named.find(({ isPreview }) => isPreview)
  }

  /** Whether a kept version may run with the secrets of the live one. */
  async mayRun(label: string, root: string): Promise<boolean> {
    return this.#options.nameOf(label)?.root === root || this.#options.wasLive(label, root)
  }

  /** Returns nothing unless the name points to `root`. Ask `mayRun` before a request goes to one of them. */
  earlierRoots(label: string, root: string): string[] {
    if (this.#options.nameOf(label)?.root !== root) return []
    const versions = this.notesOf(label).find(note => !note.isPreview)?.versions ?? []
    return versions.flatMap(version => (version.root === root ? [] : version.root)).slice(0, earlierMax)
  }

  /** Returns the roots to store: two previews, the kept versions, and the other previews, as far as they fit. */
  *roots(): Generator<string> {
    const { bytesMax, sizeOf, nameOf } = this.#options
    for (const label of this.#names.keys()) {
      const notes = this.notesOf(label)
      const [earlier, previews] = [false, true].map(isPreview =>
        notes
          .filter(note => note.isPreview === isPreview)
          .flatMap(({ versions }) => versions.map(one => one.root)),
      )
      const live = nameOf(label)?.root
      let bytes = 0
      for (const root of new Set([...previews!.slice(0, 2), ...earlier!, ...previews!])) {
        if (root === live) continue
        if (!this.#sizes.has(root) && sizeOf(root) !== undefined) this.#sizes.set(root, sizeOf(root))
        bytes += this.#sizes.peek(root) ?? 0
        if (bytes > bytesMax) break
        yield root
      }
    }
  }

  labels(): string[] {
    return [...this.#names.keys()]
  }

  save(): NotesOfName[] {
    return [...this.#names.rvalues()] as NotesOfName[]
  }

  #named(label: string, hostLabel: string): FoundVersion[] {
    const name = this.#options.nameOf(label)
    return this.notesOf(label).flatMap(note => {
      const { versions, isPreview } = note
      const branch = isPreview ? branchOf(note) : undefined
      const isOfBranch = branch !== undefined && branchLabel(branch, label) === hostLabel
      const version = isOfBranch
        ? versions[0]
        : versions.find(({ root }) => versionLabel(root, label) === hostLabel)
      return version !== undefined && this.#stays(label, name!, note) ? { root: version.root, isPreview } : []
    })
  }

  /** The list of kept versions outlasts the rights of its signer, so that the owner can still roll back. */
  #stays(label: string, { publishers }: KeptName, note: VersionNote): boolean {
    return !note.isPreview || publishers.includes(this.#signerOf(label, note))
  }

  #signerOf(label: string, note: VersionNote): string {
    if (!this.#signers.has(note))
      this.#signers.set(note, signerOfNote(this.#options.network, label, note) ?? '')
    return this.#signers.get(note)!
  }
}

const branchOf = ({ versions }: VersionNote): string | undefined => versions[0]!.branch
const subjectOf = (note: VersionNote): string =>
  note.isPreview ? `${note.versions[0]!.root} ${branchOf(note) ?? ''}` : 'live'
const refused = (what: string): Fault => new Fault('publish/refused', what)
