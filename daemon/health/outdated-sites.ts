// Finds the sites that this edge serves in an earlier version although another edge stores the current one.

import { withoutFault } from '../../base/fault.ts'
import type { ServedVersions } from '../../content/replication/served-versions.ts'
import { holdersOutside } from '../content/find-providers.ts'
import type { Network } from '../live-network.ts'

const askedPerTurn = 16

export class OutdatedSites {
  readonly #network: Network
  readonly #versions: Pick<ServedVersions, 'unreachableSites' | 'find'>
  /** Whether others have the current version. The site that was checked last is at the end. */
  readonly #known = new Map<string, boolean>()

  constructor(network: Network, versions: Pick<ServedVersions, 'unreachableSites' | 'find'>) {
    this.#network = network
    this.#versions = versions
  }

  has(label: string): boolean {
    return this.#known.get(label) === true
  }

  async turn(): Promise<void> {
    const stale = this.#versions.unreachableSites().flatMap(({ label, isStale }) => (isStale ? label : []))
    for (const label of this.#known.keys()) if (!stale.includes(label)) this.#known.delete(label)
    const due = [...stale.filter(label => !this.#known.has(label)), ...this.#known.keys()]
    await Promise.all(due.slice(0, askedPerTurn).map(label => this.#check(label)))
  }

  async #check(label: string): Promise<void> {
    const network = this.#network
    const root = this.#versions.find(label)?.unreachable
    if (root === undefined) return
    const found = await Promise.all([
      network.providers(root).catch(withoutFault),
      holdersOutside(network, root),
    ])
    const holders = found.flatMap(edges => edges ?? []).filter(({ peer }) => peer !== network.overlay.peer)
    this.#known.delete(label)
    this.#known.set(
      label,
      holders.some(({ peer }) => !network.withdrawals.hasLeft(peer, label)),
    )
  }
}
