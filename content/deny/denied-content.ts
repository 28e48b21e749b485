// Applies a deny list to the sites of the registry: which names, roots, blocks and paths this edge refuses.
//
// A site is denied if a rule names its label, one of its domains or its root. A root whose name is denied stays allowed
// while another name points to it, so that the owner of a denied name cannot remove somebody else's site. A root is
// partial if a rule names a block or a path in it; that becomes known when the block or path is requested.

import { LRUCache } from 'lru-cache'
import { CID } from 'multiformats/cid'
import { formatCid, parseCid } from '../dag/cid.ts'
import { DenyList } from './deny-list.ts'

export interface RegisteredSites {
  labels(): Iterable<string>
  /** Returns undefined for a name without content. */
  rootOf(label: string): string | undefined
  /** Returns the label and all host names of a site. */
  namesOf(label: string): readonly string[]
  /** Returns the number of names and other references that point to a root. */
  referencesTo(root: string): number
}

const verdictsMax = 20_000
const partialRootsMax = 10_000

export class DeniedContent {
  readonly #registry: RegisteredSites
  #list = new DenyList()
  readonly #verdicts = new LRUCache<string, boolean>({ max: verdictsMax })
  /** The denied sites, and those with rules for paths. */
  readonly #sites = new SitesByRoot()
  readonly #sitesWithPaths = new SitesByRoot()
  /** These labels point to a root that has rules for paths. */
  readonly #rootsWithPaths = new Set<string>()
  readonly #partialRoots = new Set<string>()

  constructor(registry: RegisteredSites) {
    this.#registry = registry
  }

  get list(): DenyList {
    return this.#list
  }

  get isEmpty(): boolean {
    return this.#list.size === 0
  }

  /** Replaces the list, and checks a name in each step. Returns the roots that were partial, to be walked again. */
  *setList(list: DenyList): Generator<void, readonly string[]> {
    const wasPartial = [...this.#partialRoots]
    const wasEmpty = this.isEmpty
    this.#list = list
    this.#verdicts.clear()
    this.#partialRoots.clear()
    if (wasEmpty && this.isEmpty) return wasPartial
    for (const label of this.#registry.labels()) {
      this.check(label)
      yield
    }
    return wasPartial
  }

  /** Checks a name again whose content or domains have changed. */
  check(label: string): void {
    this.#sites.delete(label)
    this.#sitesWithPaths.delete(label)
    this.#rootsWithPaths.delete(label)
    if (this.isEmpty) return
    const root = this.#registry.rootOf(label)
    if (root === undefined) return
    const names = this.#registry.namesOf(label)
    const cid = parseCid(root)
    if (this.#list.hasPathsBelow(cid)) this.#rootsWithPaths.add(label)
    if (this.#list.deniesName(names) || this.#list.deniesCid(cid)) this.#sites.set(label, root)
    else if (names.some(name => this.#list.hasPathsOf(name))) this.#sitesWithPaths.set(label, root)
  }

  /** Returns the denied labels with their roots. */
  sites(): ReadonlyMap<string, string> {
    return this.#sites.rootByLabel
  }

  /** Unlike `sites`, this also covers a name that has no content yet. */
  hasName(label: string): boolean {
    return !this.isEmpty && this.#list.deniesName(this.#registry.namesOf(label))
  }

  /** Answers for any CID in its canonical form, which may have a codec that edges do not support. */
  has(cid: string, path = ''): boolean {
    if (this.isEmpty) return false
    return (
      this.hasRoot(cid) || this.#list.deniesCid(CID.parse(cid), path) || this.#list.deniesCid(CID.parse(cid))
    )
  }

  hasRoot(root: string): boolean {
    const labels = this.#sites.labelsOf(root)
    if (labels.size === 0) return false
    // A name expires without an event.
    const denied = [...labels].filter(label => this.#registry.rootOf(label) === root).length
    return denied >= this.#registry.referencesTo(root) || this.hasBlock(parseCid(root))
  }

  hasBlock(cid: CID): boolean {
    if (this.isEmpty) return false
    const key = formatCid(cid)
    const verdict = this.#verdicts.get(key) ?? this.#list.deniesCid(cid)
    this.#verdicts.set(key, verdict)
    return verdict
  }

  hasPath(root: string, path: string): boolean {
    if (this.isEmpty) return false
    const labels = [...this.#sitesWithPaths.labelsOf(root)]
    const isDeniedBelow = (label: string): boolean =>
      this.#list.deniesName(this.#registry.namesOf(label), path)
    return labels.some(isDeniedBelow) || this.#list.deniesCid(parseCid(root), path)
  }

  /**
   * Whether a rule names the requested path of a site, be it that of a file, a function or an origin. Every request
   * asks, so a site without rules for paths costs two look-ups.
   */
  refusesRequest(label: string, root: string, segments: readonly string[]): boolean {
    const byName = this.#sitesWithPaths.rootByLabel.has(label)
    const byRoot = this.#rootsWithPaths.has(label)
    if (!byName && !byRoot) return false
    // An origin may decode a slash within a segment.
    const path = segments.join('/').split('/').filter(Boolean).join('/')
    const isDenied =
      (byName && this.#list.deniesName(this.#registry.namesOf(label), path)) ||
      (byRoot && this.#list.deniesCid(parseCid(root), path))
    if (isDenied) this.markPartial(root)
    return isDenied
  }

  /** Records that a denied block or path belongs to `root`. */
  markPartial(root: string): void {
    this.#partialRoots.add(root)
    if (this.#partialRoots.size > partialRootsMax)
      this.#partialRoots.delete(this.#partialRoots.values().next().value!)
  }

  /** Returns the roots of which this edge refuses a part. */
  partialRoots(): ReadonlySet<string> {
    return this.#partialRoots
  }
}

const noLabels: ReadonlySet<string> = new Set()

class SitesByRoot {
  readonly rootByLabel = new Map<string, string>()
  readonly #labels = new Map<string, Set<string>>()

  labelsOf(root: string): ReadonlySet<string> {
    return this.#labels.get(root) ?? noLabels
  }

  set(label: string, root: string): void {
    this.rootByLabel.set(label, root)
    this.#labels.set(root, (this.#labels.get(root) ?? new Set<string>()).add(label))
  }

  delete(label: string): void {
    const root = this.rootByLabel.get(label)
    if (root === undefined) return
    this.rootByLabel.delete(label)
    const labels = this.#labels.get(root)!
    labels.delete(label)
    if (labels.size === 0) this.#labels.delete(root)
  }
}
