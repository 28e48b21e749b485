// Delays the answers of an edge that may be cut off. Resolvers prefer the fastest name server, so they turn to the
// others. If those are dead, the late answer still arrives (docs/design/membership.md).

import type { Clock } from '../../../base/io/clock.ts'
import type { Respond } from '../../../resolver/authoritative/responder.ts'
import type { RespondLater } from '../../../resolver/io/serve-options.ts'
import type { Isolation } from '../../../services/monitoring/isolation.ts'

/** More than a distant name server plus Unbound's band of 400 ms, and less than PowerDNS Recursor's 1.5 s timeout. */
const aloneMs = 800
/** Long enough for any resolver to ask another name server first. */
const withoutDataMs = 2500
/** Further answers leave at once, because this edge may be the last one. */
const waitingMax = 10_000

/** `edges` is the same object until gossip or a withdrawal changes them. */
type View = { readonly isolation: Isolation; readonly edges: object }

export class LateAnswers {
  readonly #view: View
  readonly #clock: Pick<Clock, 'after'>
  /** Site of the query that is being answered. */
  #site = ''
  #waiting = 0

  constructor(view: View, clock: Pick<Clock, 'after'>) {
    this.#view = view
    this.#clock = clock
  }

  readonly onSite = (label: string): void => {
    this.#site = label
  }

  /** Delays only UDP, by which resolvers choose their server. `respond` must call `onSite`. */
  wrap(respond: Respond): RespondLater {
    return (packet, client, transport) => {
      const { isAlone, sitesWithoutData } = this.#view.isolation
      if (!isAlone && sitesWithoutData.size === 0) return respond(packet, client, transport)
      this.#site = ''
      const answer = respond(packet, client, transport)
      const delayMs = sitesWithoutData.has(this.#site) ? withoutDataMs : isAlone ? aloneMs : 0
      const isLate = delayMs > 0 && transport === 'udp' && this.#waiting < waitingMax
      if (!isLate || answer === undefined) return answer
      // The socket and the responder reuse their buffers, and the socket also `client`.
      const [query, from] = [new Uint8Array(packet), { address: client.address, port: client.port }]
      return this.#hold(new Uint8Array(answer), delayMs, () => respond(query, from, transport))
    }
  }

  /** The first queries after an outage arrive before the first gossip, and their answers would name this edge. */
  async #hold(answer: Uint8Array, delayMs: number, renew: () => Uint8Array | undefined) {
    const { edges } = this.#view
    this.#waiting++
    await new Promise<void>(resolve => this.#clock.after(delayMs, resolve))
    this.#waiting--
    if (this.#view.edges === edges) return answer
    try {
      const renewed = renew()
      return renewed && new Uint8Array(renewed)
    } catch {
      // The answer may need the main thread by now. The resolver asks again.
      return undefined
    }
  }
}
