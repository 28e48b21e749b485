// Adds the trusted edges of a site to its policy, so that DNS names only edges that can serve the site.
//
// A site with a signed list is served by its edges. One without is served by all, unless it needs the edges that it has
// inherited (services/trust/inherited-trust.ts).

import { memoizePair } from '../../base/memoize.ts'
import { type EdgePolicy, parseEdgePolicy } from '../../resolver/selection/edge-policy.ts'
import type { Network } from '../live-network.ts'
import type { EdgeKeys, SiteTrust } from '../trust/site-trust.ts'
import type { SitePolicies } from './edge-policies.ts'

export type Trust = Pick<SiteTrust, 'isIntact' | 'listOf' | 'keysOf' | 'inheritedKeys' | 'onChange'>

const noPolicy = parseEdgePolicy('')

export class TrustedPolicies {
  readonly #trust: Trust
  readonly #files: Pick<SitePolicies, 'known'>
  /** Tests for sites that need trusted edges whatever their version. */
  readonly #needs: ((label: string) => boolean)[] = []
  readonly #merged = new WeakMap<EdgeKeys, WeakMap<EdgePolicy, EdgePolicy>>()
  readonly #listeners: ((labels: readonly string[]) => void)[] = []
  /** Whether any inherited edge is still registered. */
  readonly #hasInherited: () => boolean

  constructor(trust: Trust, files: Pick<SitePolicies, 'known'>, registered: Network['registered']) {
    this.#trust = trust
    this.#files = files
    this.#hasInherited = memoizePair(
      () => trust.inheritedKeys(),
      registered,
      (keys, edges) => edges.some(({ peerKey }) => keys.has(peerKey)),
    )
    trust.onChange(labels => this.#changed(labels))
  }

  /** Returns the function to call with the sites for which `isNeededBy` may have changed. */
  addNeed(isNeededBy: (label: string) => boolean): (labels: () => Iterable<string>) => void {
    this.#needs.push(isNeededBy)
    return labels => this.#hasInherited() && this.#changed([...labels()])
  }

  onChange(listener: (labels: readonly string[]) => void): void {
    this.#listeners.push(listener)
  }

  hasList(label: string): boolean {
    return this.#trust.listOf(label) !== undefined
  }

  /** Returns undefined if every edge may serve the site. A version that is not read yet counts as not static. */
  keysOf(label: string): EdgeKeys | undefined {
    if (this.hasList(label) || !this.#trust.isIntact()) return this.#trust.keysOf(label)
    if (!this.#hasInherited()) return undefined
    const isOpen = this.#files.known(label)?.isStatic && !this.#needs.some(isNeededBy => isNeededBy(label))
    return isOpen ? undefined : this.#trust.keysOf(label)
  }

  /** Returns the same object for the same policy and list, because lists of edges are cached by it. */
  add(label: string, policy: EdgePolicy | undefined): EdgePolicy | undefined {
    const trusted = this.keysOf(label)
    if (trusted === undefined) return policy
    const own = policy ?? noPolicy
    const merged = this.#merged.get(trusted) ?? this.#merged.set(trusted, new WeakMap()).get(trusted)!
    return merged.get(own) ?? merged.set(own, { ...own, trusted }).get(own)!
  }

  #changed(labels: readonly string[]): void {
    for (const listener of this.#listeners) listener(labels)
  }
}
