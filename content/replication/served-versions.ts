// Chooses the version of a site that this edge serves: the one that the name points to or, while no provider delivers
// that version, the newest earlier one that is stored here.
//
// When a name changes, the root block of the new version is fetched at once, and requests wait for the result. An edge
// that reaches a provider therefore never serves the earlier version. An earlier version is a candidate only while this
// edge has seen every change of the name since, and each was a new version by the same owner. So a version does not
// return after an unpublish, a transfer, an expiry, a rollback or a reorganisation of the chain. `inxt publish` clears
// the name before it replaces a plain version by an encrypted one, which ends the candidates in the same way.

import { boundedCache } from '../../base/cache-bound.ts'
import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'

export interface Version {
  readonly root: string
  /** The number of changes of the name on chain. */
  readonly sequence: number
}

export interface NamedVersion extends Version {
  readonly owner: string
}

export interface ServedVersion extends Version {
  /** The root that the name points to, if an earlier version is served in its place. */
  readonly unreachable?: string
}

export interface VersionHistory extends NamedVersion {
  /** The candidates, newest first. */
  readonly earlier: readonly Version[]
  /** Whether a former owner published the present root. */
  readonly isInherited: boolean
}

export interface ServedVersionsOptions {
  /** Returns undefined for a name that has expired or has no content. */
  readonly versionOf: (label: string) => NamedVersion | undefined
  /** Whether this edge stores all of a root and may serve it. */
  readonly isStored: (root: string) => boolean
  /** Fetches one block of a site. Throws Fault content/missing if no provider delivers it. */
  readonly fetch: (root: string, cid: string) => Promise<unknown>
  readonly clock: Pick<Clock, 'after'>
  /** Called when a root has become unreachable, and when that has ended. */
  readonly onChange: (root: string, isUnreachable: boolean) => void
  readonly onBug: (error: unknown) => void
}

/** A provider on another continent delivers a block in a tenth of this time. */
export const decisionMs = 3000
const sitesMax = 20_000
/** Number of earlier versions remembered to detect a rollback. */
const earlierMax = 8
const unreachableMax = 256
const retryMs = 1000
/** Maximum retry delay: `stale` while visitors get an earlier version, otherwise `other`. */
const retryMsMax = { stale: 4000, other: 30_000 }

export class ServedVersions {
  readonly #options: ServedVersionsOptions
  readonly #histories = boundedCache<string, VersionHistory>(sitesMax)
  /** The promise of a label resolves when it is known whether its new version can be fetched. */
  readonly #decisions = new Map<string, Promise<void>>()
  /** The labels of each root that no provider delivers. */
  readonly #unreachable = new Map<string, Set<string>>()
  #isClosed = false

  constructor(options: ServedVersionsOptions, restored: Iterable<readonly [string, VersionHistory]> = []) {
    this.#options = options
    for (const [label, history] of restored) {
      this.#histories.set(label, history)
      this.nameChanged(label)
    }
  }

  /** Must be called for each change of a name on chain. */
  nameChanged(label: string): void {
    const history = this.#follow(label)
    if (history === undefined || this.#options.isStored(history.root)) return
    if (this.#unreachable.has(history.root)) this.#unreachable.get(history.root)!.add(label)
    else if (this.#fallbackOf(label) !== undefined) this.#decide(label, history.root)
  }

  /** Returns a promise if `find` must not be called yet. It resolves within `decisionMs`. */
  pending(label: string): Promise<void> | undefined {
    return this.#decisions.get(label)
  }

  /** Returns the labels for which `pending` returns a promise. */
  undecidedSites(): string[] {
    return [...this.#decisions.keys()]
  }

  find(label: string): ServedVersion | undefined {
    const history = this.#follow(label)
    if (history === undefined) return undefined
    const { root, sequence } = history
    const fallback = this.#isUnreachable(root) ? this.#fallbackOf(label) : undefined
    return fallback === undefined ? { root, sequence } : { ...fallback, unreachable: root }
  }

  /** Reports that no provider delivered a block of `root`. The block is requested until one does. */
  blockMissing(root: string, cid: string): void {
    if (this.#markUnreachable(root)) this.#retry(root, cid, retryMs)
  }

  /** Returns the known labels that point to these roots. */
  labelsOf(...roots: readonly string[]): string[] {
    const wanted = new Set(roots)
    if (wanted.size === 0) return []
    return [...this.#histories.entries()].filter(([, { root }]) => wanted.has(root)).map(([label]) => label)
  }

  /** Returns the sites whose version cannot be fetched, and whether an earlier one is served instead. */
  unreachableSites(): { readonly label: string; readonly isStale: boolean }[] {
    return [...this.#unreachable].flatMap(([root, labels]) =>
      [...labels]
        .filter(label => this.#histories.peek(label)?.root === root && this.#isUnreachable(root))
        .map(label => ({ label, isStale: this.#fallbackOf(label) !== undefined })),
    )
  }

  /** Returns the earlier versions that are served now or may be in a moment. They must stay in the store. */
  fallbacks(): Set<string> {
    const labels = [...this.#decisions.keys(), ...this.unreachableSites().map(({ label }) => label)]
    return new Set(labels.flatMap(label => this.#fallbackOf(label)?.root ?? []))
  }

  earlierRoots(label: string): string[] {
    return this.#histories.peek(label)?.earlier.map(({ root }) => root) ?? []
  }

  /** Returns what the next run needs: the histories with a stored version. */
  save(): [string, VersionHistory][] {
    const isStored = ({ root }: Version): boolean => this.#options.isStored(root)
    return [...this.#histories.entries()]
      .filter(([, history]) => isStored(history) || history.earlier.some(isStored))
      .sort(([a], [b]) => (a < b ? -1 : 1))
  }

  close(): void {
    this.#isClosed = true
  }

  #follow(label: string): VersionHistory | undefined {
    const before = this.#histories.get(label)
    const now = this.#options.versionOf(label)
    if (now === undefined) {
      this.#histories.delete(label)
      return undefined
    }
    if (before?.sequence === now.sequence && before.root === now.root && before.owner === now.owner)
      return before
    const isInherited = before?.root === now.root && (before.isInherited || before.owner !== now.owner)
    const history = { ...now, earlier: candidates(before, now), isInherited }
    this.#histories.set(label, history)
    return history
  }

  #fallbackOf(label: string): Version | undefined {
    return this.#histories.peek(label)?.earlier.find(({ root }) => this.#options.isStored(root))
  }

  #isUnreachable(root: string): boolean {
    return this.#unreachable.has(root) && !this.#options.isStored(root)
  }

  #decide(label: string, root: string): void {
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = (): void => {
      if (this.#decisions.get(label) === promise) this.#decisions.delete(label)
      resolve()
    }
    this.#decisions.set(label, promise)
    const cancel = this.#options.clock.after(decisionMs, () => {
      this.blockMissing(root, root)
      end()
    })
    void this.#arrives(root, root).then(hasArrived => {
      cancel()
      if (hasArrived) this.#markReachable(root)
      else this.blockMissing(root, root)
      end()
    })
  }

  #retry(root: string, cid: string, pauseMs: number): void {
    const labels = this.#unreachable.get(root)
    this.#options.clock.after(pauseMs, async () => {
      if (this.#isClosed || this.#unreachable.get(root) !== labels) return
      const current = [...labels!].filter(label => this.#follow(label)?.root === root)
      if (current.length === 0 || (await this.#arrives(root, cid))) return this.#markReachable(root)
      if (this.#unreachable.get(root) !== labels) return
      const isStale = current.some(label => this.#fallbackOf(label) !== undefined)
      this.#retry(root, cid, Math.min(2 * pauseMs, isStale ? retryMsMax.stale : retryMsMax.other))
    })
  }

  async #arrives(root: string, cid: string): Promise<boolean> {
    try {
      await this.#options.fetch(root, cid)
      return true
    } catch (error) {
      if (!isFault(error) && !this.#isClosed) this.#options.onBug(error)
      return !isFault(error, 'content/missing')
    }
  }

  #markUnreachable(root: string): boolean {
    if (this.#isClosed || this.#unreachable.has(root) || this.#unreachable.size === unreachableMax)
      return false
    const labels = this.labelsOf(root)
    if (labels.length === 0) return false
    this.#unreachable.set(root, new Set(labels))
    this.#options.onChange(root, true)
    return true
  }

  #markReachable(root: string): void {
    if (this.#unreachable.delete(root)) this.#options.onChange(root, false)
  }
}

function candidates(before: VersionHistory | undefined, now: NamedVersion): readonly Version[] {
  if (before?.owner !== now.owner || before.isInherited || now.sequence !== before.sequence + 1) return []
  const versions = [{ root: before.root, sequence: before.sequence }, ...before.earlier]
  // A name that returns to a version withdraws all that came after it.
  const returnedTo = versions.findIndex(({ root }) => root === now.root)
  return versions.slice(returnedTo + 1, returnedTo + 1 + earlierMax)
}
