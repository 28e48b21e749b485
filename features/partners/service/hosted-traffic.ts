// Counts what the edges of a host send to the visitors of each owner in a month.

import type { BaseHost } from '../../../services/host.ts'
import type { Partnerships } from '../../../services/partners/partnerships.ts'
import { dayOf } from '../../../services/usage/api/usage.ts'

export class HostedTraffic {
  readonly #host: Pick<BaseHost, 'date' | 'peers'>
  readonly #partnerships: Partnerships
  /** By partnership, the bytes that the table of statements does not have yet. */
  readonly #unshared = new Map<string, number>()

  constructor(host: Pick<BaseHost, 'date' | 'peers'>, partnerships: Partnerships) {
    this.#host = host
    this.#partnerships = partnerships
  }

  add(id: string, bytes: number): void {
    this.#unshared.set(id, (this.#unshared.get(id) ?? 0) + bytes)
  }

  bytesOf(id: string): number {
    const shared = [...this.#partnerships.traffic(id, this.#month).values()]
    return shared.reduce((sum, bytes) => sum + bytes, this.#unshared.get(id) ?? 0)
  }

  isOverQuota(id: string): boolean {
    const quota = this.#partnerships.hostedById(id)?.quota
    return quota !== undefined && this.bytesOf(id) >= quota.trafficBytes
  }

  /** Gives the counts of this edge to the others. Faults of the disk. */
  async share(): Promise<void> {
    if (this.#unshared.size === 0 || !this.#partnerships.isIntact()) return
    const edge = this.#host.peers.self
    const month = this.#month
    const rows = [...this.#unshared].map(([id, added]) => {
      const bytes = (this.#partnerships.traffic(id, month).get(edge) ?? 0) + added
      return { type: 'traffic', id, item: edge, month, bytes } as const
    })
    this.#unshared.clear()
    await this.#partnerships.put(...rows)
  }

  get #month(): string {
    return dayOf(this.#host.date()).slice(0, 7)
  }
}
