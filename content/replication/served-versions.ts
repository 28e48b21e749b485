// Follows the version that each name points to, and finds those that no provider delivers.
//
// No earlier version is served in its place: an edge that lacks a version cannot know what it fixes, protects or
// removes. When the name of a stored site changes, the root block of the new version is fetched at once, so that an
// edge that cannot get it withdraws from the site before visitors ask.

import { backoffDelayMs } from '../../base/backoff.ts'
import { boundedCache } from '../../base/cache-bound.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'

export interface Version {
  readonly root: string
  /** The number of changes of the name on chain. */
  readonly sequence: number
}

export interface NamedVersion extends Version {
  readonly owner: string
}

export interface VersionHistory extends NamedVersion {
  /** The versions that the present owner published in a row before this one, newest first. */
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
/** Pause between attempts while requests wait. */
export const attemptMs = 500
const sitesMax = 20_000
/** Number of earlier versions remembered to detect a rollback. */
const earlierMax = 8
const unreachableMax = 256
const retryMs = 1000
/** Maximum retry delay: `stored` for a site that this edge stores in an earlier version, otherwise `other`. */
const retryMsMax = { stored: 4000, other: 30_000 }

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
    else if (this.#storesEarlier(label)) this.#decide(label, history.root)
  }

  /** Returns a promise while requests wait for the root block of a new version. It resolves within `decisionMs`. */
  pending(label: string): Promise<void> | undefined {
    return this.#decisions.get(label)
  }

  find(label: string): Version | undefined {
    const history = this.#follow(label)
    return history && { root: history.root, sequence: history.sequence }
  }

  isUnreachable(root: string): boolean {
    return this.#unreachable.has(root) && !this.#options.isStored(root)
  }

  /** Spares a visitor the full timeout of a fetch that has just failed. Fault content/missing. */
  limitWait(root: string, block: Promise<Uint8Array>): Promise<Uint8Array> {
    if (!this.isUnreachable(root)) return block
    return within(this.#options.clock, decisionMs, block).then(
      bytes => bytes ?? Promise.reject(new Fault('content/missing', `no provider delivers ${root}`)),
    )
  }

  /** Reports that no provider delivered a block of `root`. The block is requested until one does. */
  blockMissing(root: string, cid: string): void {
    if (this.#markUnreachable(root)) this.#retry(root, cid, 0, retryMs)
  }

  /** Returns the known labels that point to these roots. */
  labelsOf(...roots: readonly string[]): string[] {
    const wanted = new Set(roots)
    if (wanted.size === 0) return []
    return [...this.#histories.entries()].filter(([, { root }]) => wanted.has(root)).map(([label]) => label)
  }

  /** Returns the labels of the sites whose version cannot be fetched. */
  unreachableSites(): string[] {
    return [...this.#unreachable].flatMap(([root, labels]) =>
      [...labels].filter(label => this.#histories.peek(label)?.root === root && this.isUnreachable(root)),
    )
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
    const history = { ...now, earlier: earlierVersions(before, now), isInherited }
    this.#histories.set(label, history)
    return history
  }

  #storesEarlier(label: string): boolean {
    return this.earlierRoots(label).some(root => this.#options.isStored(root))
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
    const attempt = async (): Promise<void> => {
      if (await this.#arrives(root, root)) {
        cancel()
        this.#markReachable(root)
        end()
      } else if (!this.#isClosed && this.#decisions.get(label) === promise)
        this.#options.clock.after(attemptMs, attempt)
    }
    void attempt()
  }

  #retry(root: string, cid: string, failures: number, pauseMsMax: number): void {
    const labels = this.#unreachable.get(root)
    this.#options.clock.after(backoffDelayMs(retryMs, failures, pauseMsMax), async () => {
      if (this.#isClosed || this.#unreachable.get(root) !== labels) return
      const current = [...labels!].filter(label => this.#follow(label)?.root === root)
      if (current.length === 0 || (await this.#arrives(root, cid))) return this.#markReachable(root)
      if (this.#unreachable.get(root) !== labels) return
      const isStored = current.some(label => this.#storesEarlier(label))
      this.#retry(root, cid, failures + 1, isStored ? retryMsMax.stored : retryMsMax.other)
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

function earlierVersions(before: VersionHistory | undefined, now: NamedVersion): readonly Version[] {
  if (before?.owner !== now.owner || before.isInherited || now.sequence !== before.sequence + 1) return []
  const versions = [{ root: before.root, sequence: before.sequence }, ...before.earlier]
  // A name that returns to a version withdraws all that came after it.
  const returnedTo = versions.findIndex(({ root }) => root === now.root)
  return versions.slice(returnedTo + 1, returnedTo + 1 + earlierMax)
}
