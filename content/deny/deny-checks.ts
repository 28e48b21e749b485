// The checks of the deny list that a request passes. They need no registry, so workers make them too.

import { CID } from 'multiformats/cid'
import { boundedCache } from '../../base/cache-bound.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import { DenyList } from './deny-list.ts'
import { SitesByRoot } from './sites-by-root.ts'

/** A site whose paths the list may name. */
export interface PathRules {
  readonly root: string
  /** The label and all host names. */
  readonly names: readonly string[]
  readonly byName: boolean
  readonly byRoot: boolean
}

const verdictsMax = 20_000

/** An origin may decode a slash within a segment. */
const pathOf = (segments: readonly string[]): string =>
  segments.join('/').split('/').filter(Boolean).join('/')

export abstract class DenyChecks {
  #list = new DenyList()
  readonly #verdicts = boundedCache<string, boolean>(verdictsMax)
  readonly #rules = new Map<string, PathRules>()
  readonly #sitesWithPaths = new SitesByRoot()

  get list(): DenyList {
    return this.#list
  }

  get isEmpty(): boolean {
    return this.#list.size === 0
  }

  /** By label. */
  get pathRules(): ReadonlyMap<string, PathRules> {
    return this.#rules
  }

  protected replaceList(list: DenyList): void {
    this.#list = list
    this.#verdicts.clear()
  }

  protected setPathRules(label: string, rules: PathRules | undefined): void {
    this.#sitesWithPaths.delete(label)
    if (rules === undefined) this.#rules.delete(label)
    else this.#rules.set(label, rules)
    if (rules?.byName) this.#sitesWithPaths.set(label, rules.root)
  }

  /** Answers for any CID in its canonical form, which may have a codec that edges do not support. */
  has(cid: string, path = ''): boolean {
    if (this.isEmpty) return false
    return (
      this.hasRoot(cid) || this.#list.deniesCid(CID.parse(cid), path) || this.#list.deniesCid(CID.parse(cid))
    )
  }

  abstract hasRoot(root: string): boolean

  hasBlock(cid: CID): boolean {
    if (this.isEmpty) return false
    const key = formatCid(cid)
    const verdict = this.#verdicts.get(key) ?? this.#list.deniesCid(cid)
    this.#verdicts.set(key, verdict)
    return verdict
  }

  /** Leaves out the rules for names, because several sites may have this root. */
  hasPath(root: string, path: string): boolean {
    return !this.isEmpty && this.#list.deniesCid(parseCid(root), path)
  }

  /**
   * Whether a rule names the requested path of a site, be it that of a file, a function or an origin. Every request
   * asks, so a site without rules for paths costs one look-up. The host of a CID has that as its label, and follows
   * the rules of all sites with this root.
   */
  refusesRequest(label: string, root: string, segments: readonly string[]): boolean {
    const sites = label === root ? [...this.#sitesWithPaths.labelsOf(root)] : undefined
    if (sites?.some(site => site !== label && this.refusesRequest(site, root, segments))) return true
    const rules = this.#rules.get(label)
    if (rules === undefined) return false
    const { names, byName, byRoot } = rules
    const path = pathOf(segments)
    const isDenied =
      (byName && this.#list.deniesName(names, path)) || (byRoot && this.#list.deniesCid(parseCid(root), path))
    if (isDenied) this.markPartial(root)
    return isDenied
  }

  /**
   * Applies the rules for a host that is not among the names of its site, because it matches a wildcard, belongs to a
   * stranger, or is denied as a whole and has only a SITE record. They have no effect on the other hosts.
   */
  refusesHost(label: string, host: string, segments: readonly string[]): boolean {
    if (this.isEmpty || this.#rules.get(label)?.names.includes(host)) return false
    return this.#list.deniesName([host]) || this.#list.deniesName([host], pathOf(segments))
  }

  /** Records that a denied block or path belongs to `root`. */
  abstract markPartial(root: string): void
}
