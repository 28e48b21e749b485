// Finds the sites that this edge serves in an earlier version although another edge stores the current one.

import { withoutFault } from '../../base/fault.ts'
import type { ServedVersions } from '../../content/replication/served-versions.ts'
import { holdersOutside } from '../content/find-providers.ts'
import type { Network } from '../live-network.ts'

type Versions = Pick<ServedVersions, 'unreachableSites' | 'undecidedSites' | 'find'>

const askedPerTurn = 16

export class OutdatedSites {
  readonly #network: Network
  readonly #versions: Versions
  /** Whether others have the current version. The site that was checked last is at the end. */
  readonly #known = new Map<string, boolean>()
  /** Sites whose current version was missing at the start. They count until they are checked. */
  readonly #presumed: Set<string>

  constructor(network: Network, versions: Versions) {
    this.#network = network
    this.#versions = versions
    this.#presumed = new Set(this.#lacking())
  }

  list(): string[] {
    if (this.#known.size + this.#presumed.size === 0) return []
    const hasOthers = this.#network.members().length > 1
    return this.#lacking().filter(label => this.#known.get(label) ?? (hasOthers && this.#presumed.has(label)))
  }

  async turn(): Promise<void> {
    const lacking = new Set(this.#lacking())
    for (const table of [this.#known, this.#presumed])
      for (const label of table.keys()) if (!lacking.has(label)) table.delete(label)
    const due = [...this.#stale().filter(label => !this.#known.has(label)), ...this.#known.keys()]
    await Promise.all(due.slice(0, askedPerTurn).map(label => this.#check(label)))
  }

  #stale(): string[] {
    return this.#versions.unreachableSites().flatMap(({ label, isStale }) => (isStale ? label : []))
  }

  #lacking(): string[] {
    return [...new Set([...this.#stale(), ...this.#versions.undecidedSites()])]
  }

  async #check(label: string): Promise<void> {
    const network = this.#network
    const root = this.#versions.find(label)?.unreachable
    if (root === undefined) return
    const [members = [], outsiders] = await Promise.all([
      network.providers(root).catch(withoutFault),
      holdersOutside(network, root),
    ])
    const serves = ({ peer }: { readonly peer: string }): boolean =>
      peer !== network.overlay.peer && !network.withdrawals.hasLeft(peer, label)
    this.#known.delete(label)
    this.#known.set(label, [...members, ...outsiders].some(serves))
  }
}
