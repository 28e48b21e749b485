// Rule 6: five seconds after a revocation or a removal, no edge accepts the key.
//
// The test signs a request for statistics with each ended key, and sends it to every edge. An edge is excused only
// while it can reach no edge that knows of the end. Changes have no excuse (team-actions.ts).

import { type Fault, isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { signText } from '../../registry-contract/signed/signed-text.ts'
import { encodeGrant, grantText, statisticsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import type { Network } from './network.ts'
import type { Troubles } from './troubles.ts'

export interface Credential {
  readonly name: string
  readonly privateKey: string
  /** The key could read the statistics of this site. */
  readonly site: string
}

export const revocationMs = 5000
/** Time for edges to reconnect after a fault. */
const reunionMs = 15_000
const pauseMs = 500
const watchedMax = 4

/** Returns `accepted`, or the edge's error. */
export function probe(edge: Host, { privateKey, site }: Credential): Promise<'accepted' | Fault> {
  const terms = { name: site, root: statisticsRoot, untilAt: Date.now() + 600_000 }
  const authorization = encodeGrant({ ...terms, signature: signText(privateKey, grantText(terms)) })
  const call = { params: { name: site }, query: {}, authorization }
  return callEdge({ address: edge.address, httpPort: 80 }, publisherApi.usage, call).then(
    () => 'accepted' as const,
    error => (isFault(error) ? error : Promise.reject(error)),
  )
}

interface Ended extends Credential {
  readonly at: number
  /** When each edge last rejected the key. A later rollback may undo that. */
  readonly knownTo: Map<Host, number>
}

export class EndedKeys {
  readonly counts = { refused: 0, excused: 0 }
  readonly #network: Network
  readonly #troubles: Troubles
  readonly #report: (violation: Violation) => void
  #ended: Ended[] = []

  constructor(network: Network, troubles: Troubles, report: (violation: Violation) => void) {
    this.#network = network
    this.#troubles = troubles
    this.#report = report
  }

  /** Call it when the command has confirmed the end. */
  add(credential: Credential): void {
    const ended = { ...credential, at: performance.now(), knownTo: new Map<Host, number>() }
    this.#ended = [ended, ...this.#ended].slice(0, watchedMax)
  }

  async run(signal: AbortSignal): Promise<void> {
    const busy = new Set<Host>()
    const failure = Promise.withResolvers<void>()
    for (let round = 0; !signal.aborted; round++) {
      // The newest key gets every second round, and a silent edge delays no other.
      const ended = this.#ended[round % 2 === 0 ? 0 : (round >> 1) % this.#ended.length]
      for (const edge of this.#network.edges) {
        if (ended === undefined || !edge.isOn || busy.has(edge)) continue
        busy.add(edge)
        this.#ask(edge, ended).then(() => busy.delete(edge), failure.reject)
      }
      await Promise.race([delay(pauseMs, signal), failure.promise])
    }
  }

  async #ask(edge: Host, ended: Ended): Promise<void> {
    const [startedAt, troubles] = [performance.now(), this.#troubles]
    const answer = await probe(edge, ended)
    // An edge with a wrong clock denies every key.
    if (isFault(answer, 'access/denied') && troubles.hasSpared(edge, startedAt)) {
      ended.knownTo.set(edge, startedAt)
      this.counts.refused++
    }
    if (answer !== 'accepted' || startedAt < ended.at + revocationMs) return
    ended.knownTo.delete(edge)
    const others = this.#network.edges.filter(other => other !== edge)
    const spared = others.filter(other => troubles.hasSpared(other, startedAt - reunionMs))
    const knows = (other: Host): boolean =>
      ended.knownTo.has(other) && troubles.hasSpared(other, ended.knownTo.get(other)!)
    const isUntold = spared.length < others.length && !spared.some(knows)
    if (isUntold || troubles.wasCutOff(edge, startedAt - reunionMs)) this.counts.excused++
    else {
      const seconds = Math.round((startedAt - ended.at) / 1000)
      this.#report(new Violation(6, `${edge} accepts ${ended.name}, ${seconds} s after its end`))
    }
  }
}
