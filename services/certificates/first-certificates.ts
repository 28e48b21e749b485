// Copies the certificates of a private network to a new edge. DNS leaves the edge out until then, because it would
// otherwise order those for which it is responsible a second time, and make their first visitors wait.

import { withoutFault } from '../../base/fault.ts'
import type { Adoption } from '../../edge/acme/certificate-manager.ts'
import type { LiveEdge } from '../live-edges.ts'

interface Options {
  /** Returns the other edges that serve. */
  readonly others: () => readonly LiveEdge[]
  /** Whether this edge is not registered yet, or lacks zones. It then does not know its hosts. */
  readonly mustWait: () => boolean
  /** Returns the hosts whose certificates an edge would give to this one. Faults: net/unreachable and others. */
  readonly hostsAt: (edge: LiveEdge) => Promise<readonly string[]>
  readonly adopt: (host: string, edge: LiveEdge) => Promise<Adoption>
  readonly now: () => number
}

/** After this time without a new certificate, the rest is left to handshakes and offers. */
const stalledMs = 15_000
const parallelMax = 8
const askedMax = 3

export class FirstCertificates {
  isRunning = true
  readonly #options: Options
  #progressAt: number

  constructor(options: Options) {
    this.#options = options
    this.#progressAt = options.now()
  }

  /** Call it repeatedly. */
  async turn(): Promise<void> {
    const { others, mustWait, now } = this.#options
    if (!this.isRunning) return
    if (mustWait()) return void (this.#progressAt = now())
    const edges = others().slice(0, askedMax)
    let isComplete = edges.length > 0
    for (const edge of edges) if (!(await this.#copyFrom(edge).catch(withoutFault))) isComplete = false
    this.isRunning = !isComplete && now() < this.#progressAt + stalledMs
  }

  /** Returns whether this edge has all that the other one lists. */
  async #copyFrom(edge: LiveEdge): Promise<boolean> {
    const { hostsAt, adopt, now } = this.#options
    const hosts = (await hostsAt(edge)).values()
    let isComplete = true
    const copy = async (): Promise<void> => {
      for (const host of hosts) {
        const adoption = await adopt(host, edge)
        if (adoption === 'taken') this.#progressAt = now()
        if (adoption === 'refused') isComplete = false
      }
    }
    const copies = Array.from({ length: parallelMax }, () => copy().then(() => true, withoutFault))
    return (await Promise.all(copies)).every(Boolean) && isComplete
  }
}
