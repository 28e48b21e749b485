// What each edge says that it cannot or will not do, so that other edges give that work to the rest.
//
// An edge speaks only for itself, and can only give up work. Its statement therefore needs no proof, and costs it no
// reputation.

import type { PeerId } from '../peer-id.ts'

export interface Withdrawal {
  /** With a wrong clock, the edge does nothing for the network. */
  readonly hasWrongClock: boolean
  /** The edge cannot take the last blocks of the chain and has wrong names, so DNS does not name it. */
  readonly hasOldChain?: boolean | undefined
  /** The edge is fetching its zones. `hasOldChain` is set with it, and takes the edge out of DNS. */
  readonly lacksZones?: boolean | undefined
  /** Whether its endpoints lag. It serves visitors, but cannot check the grant of an upload. */
  readonly hasOldRights?: boolean | undefined
  /** With a full disk, the edge serves visitors and is given nothing to store. */
  readonly hasFullDisk: boolean
  /** Whether the machine has lost its registered IPv6 address. */
  readonly lacksIpv6?: boolean | undefined
  /** The labels of sites that its operator denies. */
  readonly deniedSites: readonly string[]
  /** The labels of sites that it cannot serve completely. It is named for them only if no other edge is left. */
  readonly incompleteSites: readonly string[]
  /** The incomplete sites that it refuses because they are not paid for. */
  readonly unpaidSites?: readonly string[] | undefined
  /** The roots that it does not store. */
  readonly deniedRoots: readonly string[]
  /** Most edges lack HTTP/3, so the exception is stated. A wrong statement costs a browser one failed attempt. */
  readonly hasHttp3?: boolean | undefined
  /** Part of its usual DNS answers that it asks for after a failure (own-failures.ts). */
  readonly returnShare?: number | undefined
}

const flags = [
  'hasWrongClock',
  'hasOldChain',
  'lacksZones',
  'hasOldRights',
  'hasFullDisk',
  'hasHttp3',
  'lacksIpv6',
] as const
const lists = ['deniedSites', 'incompleteSites', 'deniedRoots'] as const
type List = (typeof lists)[number]
type Edge = { readonly peer: PeerId }

export class Withdrawals {
  readonly #byPeer = new Map<PeerId, Withdrawal>()
  readonly #peers: Record<List, Map<string, Set<PeerId>>> = {
    deniedSites: new Map(),
    incompleteSites: new Map(),
    deniedRoots: new Map(),
  }
  #serving = new WeakMap<readonly Edge[], Map<string, readonly Edge[]>>()

  /** Returns whether anything has changed. Undefined ends the withdrawal. */
  set(peer: PeerId, given: Withdrawal | undefined): boolean {
    const before = this.#byPeer.get(peer)
    const after = given && isAny(given) ? given : undefined
    if (textOf(before) === textOf(after)) return false
    for (const list of lists) {
      const index = this.#peers[list]
      for (const key of before?.[list] ?? []) {
        index.get(key)?.delete(peer)
        if (index.get(key)?.size === 0) index.delete(key)
      }
      for (const key of after?.[list] ?? []) index.set(key, (index.get(key) ?? new Set<PeerId>()).add(peer))
    }
    if (after === undefined) this.#byPeer.delete(peer)
    else this.#byPeer.set(peer, after)
    this.#serving = new WeakMap()
    return true
  }

  of(peer: PeerId): Withdrawal | undefined {
    return this.#byPeer.get(peer)
  }

  /** Returns the roots that some edge does not store. */
  deniedRoots(): Iterable<string> {
    return this.#peers.deniedRoots.keys()
  }

  storesRoot(peer: PeerId, root: string): boolean {
    const { hasFullDisk, hasOldRights } = this.#byPeer.get(peer) ?? {}
    return !hasFullDisk && !hasOldRights && !this.#peers.deniedRoots.get(root)?.has(peer)
  }

  storesValuesOf(peer: PeerId, label: string): boolean {
    return !this.#byPeer.get(peer)?.hasFullDisk && !this.#peers.deniedSites.get(label)?.has(peer)
  }

  denies(peer: PeerId, label: string): boolean {
    return this.#peers.deniedSites.get(label)?.has(peer) === true
  }

  /** Whether the edge has withdrawn from the site, for any reason. */
  hasLeft(peer: PeerId, label: string): boolean {
    return this.denies(peer, label) || this.#peers.incompleteSites.get(label)?.has(peer) === true
  }

  /** Whether any edge has withdrawn from the site. */
  concerns(label: string): boolean {
    return this.#peers.deniedSites.has(label) || this.#peers.incompleteSites.has(label)
  }

  /**
   * Returns those of `edges` that would serve a site, as the same array until something changes. `isCutOff` says
   * that most edges are out of reach: one of them may serve the site, so no incomplete edge is named.
   */
  serving<E extends Edge>(label: string, edges: readonly E[], isCutOff: boolean): readonly E[] {
    const byLabel = this.#serving.get(edges) ?? new Map<string, readonly Edge[]>()
    const known = byLabel.get(label)
    if (known !== undefined) return known as readonly E[]
    const willing = edges.filter(({ peer }) => !this.#peers.deniedSites.get(label)?.has(peer))
    const complete = willing.filter(({ peer }) => !this.#peers.incompleteSites.get(label)?.has(peer))
    const serving = complete.length > 0 || isCutOff ? complete : willing
    this.#serving.set(edges, byLabel.set(label, serving))
    return serving
  }
}

function isAny(withdrawal: Withdrawal): boolean {
  if (withdrawal.returnShare !== undefined) return true
  return flags.some(flag => withdrawal[flag]) || lists.some(list => withdrawal[list].length > 0)
}

function textOf(withdrawal: Withdrawal | undefined): string {
  if (withdrawal === undefined) return ''
  const set = flags.map(flag => withdrawal[flag] === true)
  return [...set, withdrawal.returnShare, ...lists.map(list => withdrawal[list])].join(' ')
}
