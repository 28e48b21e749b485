// The faults that are in force, and those that have ended since the network was last healthy. They are the only
// excuses for a failed command or visitor.

import type { FaultCode } from '../../base/fault.ts'
import type { Host } from './host.ts'

export interface Trouble {
  /** Error codes that the fault explains. */
  readonly codes: readonly FaultCode[]
  /** No other fault strikes these servers meanwhile. */
  readonly hosts: readonly Host[]
  /** Whether the affected servers must still serve visitors. */
  readonly isServing?: boolean
  /** Whether the affected servers are partitioned from the others. */
  readonly isCutOff?: boolean
}

/** Codes of a command that fails because an edge is down, or has not caught up. */
export const absence: readonly FaultCode[] = [
  'net/unreachable',
  'chain/unreachable',
  'content/missing',
  'publish/timeout',
  'publish/too-few-copies',
  'dns/too-few-copies',
  'rule/unconfirmed',
]

export class Troubles {
  readonly #active = new Set<Trouble>()
  readonly #recent = new Set<Trouble>()
  readonly #endedAt = new Map<Host, number>()
  readonly #cutOffUntil = new Map<Host, number>()

  get isCalm(): boolean {
    return this.#recent.size === 0
  }

  get recent(): Trouble[] {
    return [...this.#recent]
  }

  /** Returns the function that ends the trouble. */
  begin(trouble: Trouble): () => void {
    this.#active.add(trouble)
    this.#recent.add(trouble)
    const cutOff = trouble.isCutOff ? trouble.hosts : []
    for (const host of cutOff) this.#cutOffUntil.set(host, Number.POSITIVE_INFINITY)
    return () => {
      for (const host of cutOff) this.#cutOffUntil.set(host, performance.now())
      this.#active.delete(trouble)
      if (!trouble.isServing) for (const host of trouble.hosts) this.#endedAt.set(host, performance.now())
    }
  }

  /** Call it when the network is healthy again. */
  forget(): void {
    this.#recent.clear()
  }

  strikes(host: Host): boolean {
    return [...this.#active].some(({ hosts }) => hosts.includes(host))
  }

  wasCutOff(host: Host, sinceAt: number): boolean {
    return (this.#cutOffUntil.get(host) ?? Number.NEGATIVE_INFINITY) >= sinceAt
  }

  /** Whether nothing has kept the server from serving since this value of `performance.now`. */
  hasSpared(host: Host, sinceAt: number): boolean {
    const isDown = [...this.#active].some(({ hosts, isServing }) => !isServing && hosts.includes(host))
    return !isDown && (this.#endedAt.get(host) ?? 0) < sinceAt
  }
}
