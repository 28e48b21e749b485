// Applies a deny list to the sites of the registry: which names, roots, blocks and paths this edge refuses.
//
// A site is denied if a rule names its label, one of its domains or its root. A root whose name is denied stays allowed
// while another name points to it, so that the owner of a denied name cannot remove somebody else's site. A root is
// partial if a rule names a block or a path in it; that becomes known when the block or path is requested.

import { parseCid } from '../dag/cid.ts'
import { DenyChecks, type PathRules } from './deny-checks.ts'
import type { DenyList } from './deny-list.ts'
import { SitesByRoot } from './sites-by-root.ts'

export interface RegisteredSites {
  labels(): Iterable<string>
  /** Returns undefined for a name without content. */
  rootOf(label: string): string | undefined
  /** Returns the label and all host names of a site. */
  namesOf(label: string): readonly string[]
  /** Returns the number of names and other references that point to a root. */
  referencesTo(root: string): number
}

const partialRootsMax = 10_000

export class DeniedContent extends DenyChecks {
  readonly #registry: RegisteredSites
  readonly #sites = new SitesByRoot()
  readonly #subscribers: ((label: string) => void)[] = []
  readonly #partialRoots = new Set<string>()

  constructor(registry: RegisteredSites) {
    super()
    this.#registry = registry
  }

  /** Replaces the list, and checks a name in each step. Returns the roots that were partial, to be walked again. */
  *setList(list: DenyList): Generator<void, readonly string[]> {
    yield* list.pack()
    const wasPartial = [...this.#partialRoots]
    const wasEmpty = this.isEmpty
    this.replaceList(list)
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
    this.setPathRules(label, this.#check(label))
    for (const subscriber of this.#subscribers) subscriber(label)
  }

  onCheck(subscriber: (label: string) => void): void {
    this.#subscribers.push(subscriber)
  }

  #check(label: string): PathRules | undefined {
    this.#sites.delete(label)
    const root = this.isEmpty ? undefined : this.#registry.rootOf(label)
    if (root === undefined) return undefined
    const names = this.#registry.namesOf(label)
    const cid = parseCid(root)
    const isDenied = this.list.deniesName(names) || this.list.deniesCid(cid)
    if (isDenied) this.#sites.set(label, root)
    // If an exception overrides the rule for one name, `refusesHost` needs the names too.
    const byName = !isDenied && names.some(name => this.list.hasPathsOf(name) || this.list.deniesName([name]))
    const byRoot = this.list.hasPathsBelow(cid)
    return byName || byRoot ? { root, names, byName, byRoot } : undefined
  }

  /** Returns the denied labels with their roots. */
  sites(): ReadonlyMap<string, string> {
    return this.#sites.rootByLabel
  }

  /** Unlike `sites`, this also covers a name that has no content yet. */
  hasName(label: string): boolean {
    return !this.isEmpty && this.list.deniesName(this.#registry.namesOf(label))
  }

  /** Whether a part of the live version is denied. A path behind a double hash counts only after a request for it. */
  hasPartOf(label: string): boolean {
    const rules = this.pathRules.get(label)
    if (rules?.byRoot || rules?.names.some(name => this.list.hasReadablePathsOf(name))) return true
    return this.#partialRoots.has(this.#registry.rootOf(label) ?? '')
  }

  hasRoot(root: string): boolean {
    const labels = this.#sites.labelsOf(root)
    if (labels.size === 0) return false
    // A name expires without an event.
    const denied = [...labels].filter(label => this.#registry.rootOf(label) === root).length
    return denied >= this.#registry.referencesTo(root) || this.hasBlock(parseCid(root))
  }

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
