// What the suffix zone needs to know about registered names. Implementations answer from memory at once, because a
// zone that waits would delay every query.

import type { Name } from '../wire/name.ts'
import type { ZoneNode } from './zone.ts'

export interface Site {
  /** Undefined until the owner sets one. */
  readonly contentCid: string | undefined
  /** If false, the site has no `_dnslink` name. */
  readonly hasDnslink?: boolean
  /** Increases with every change. */
  readonly sequence: number
}

export interface Names {
  /** Returns the site registered as `label` (1 to 63 lower-case letters, digits and hyphens). */
  site(label: string): Site | undefined
  /** Whether names may be missing. Queries for a name without a site then get SERVFAIL, and resolvers ask elsewhere. */
  isStale?(): boolean
  /** Returns whether `label` is the CID of a site at `<label>.ipfs.<suffix>`. If absent, there are no such names. */
  isRoot?(label: string): boolean
  /**
   * Returns the node of `name` among the services below the site `label`, whose name in the zone is `site`; both names
   * are in lower case. If absent, there are no services.
   */
  service?(label: string, site: Name, name: Name): ZoneNode | undefined
  /** Returns the TXT values of pending DNS-01 challenges for `parent`, which is in lower case. */
  readonly challenges?: (parent: Name) => readonly string[]
  /** Returns the lists of the admitted edges by the token of a claim, for the domains that list them. */
  readonly admittedByToken?: () => ReadonlyMap<string, readonly string[]> | undefined
  /** Whether the suffix itself has the addresses of edges. */
  readonly hasStartPage?: boolean
  /** Grows whenever a name changes; the number of the latest known block does. */
  serial(): number
}
