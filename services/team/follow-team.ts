// Keeps the team of a private network (registry-contract/names/team.ts) at the same block as the registry.
//
// The events are read before the registry learns of their blocks, and applied only as far as the registry has come. An
// heir therefore never appears as a buyer, not even for a moment.

import { teamEventsIn, teamMethod } from '../../registry-contract/io/read-team.ts'
import type { Rpc } from '../../registry-contract/io/rpc-endpoint.ts'
import { Team, type TeamEvent } from '../../registry-contract/names/team.ts'

export class TeamFollower {
  readonly #rpc: Rpc
  #events: readonly TeamEvent[] = []
  #hash: string | undefined
  #team = new Team()
  #applied = 0
  #lastReported: TeamEvent | undefined

  constructor(rpc: Rpc) {
    this.#rpc = rpc
  }

  /** Unconfirmed blocks are read too, because the saved registry may have blocks that a start has yet to confirm. */
  async read(): Promise<void> {
    const asked = this.#hash
    const { from, hash, events } = teamEventsIn(await this.#rpc.request(teamMethod, ['pending', asked]))
    if (asked !== this.#hash) return this.read()
    if (from === 0) this.#restart()
    if (from === 0 || events.length > 0) this.#events = from === 0 ? events : [...this.#events, ...events]
    this.#hash = hash
  }

  /** Returns the team after a block. The object changes with later calls. */
  at(height: number): Team {
    if ((this.#events[this.#applied - 1]?.block ?? -1) > height) this.#restart()
    while ((this.#events[this.#applied]?.block ?? Number.POSITIVE_INFINITY) <= height)
      this.#team.apply(this.#events[this.#applied++]!)
    return this.#team
  }

  /** Whether the team after this block differs from that of the last call. */
  hasChangedAt(height: number): boolean {
    const before = this.#lastReported
    this.#lastReported = this.#events.findLast(({ block }) => block <= height)
    return this.#lastReported !== before
  }

  /** Returns the endpoint for the registry, which calls `onRound` whenever the registry looks for new blocks. */
  endpoint(onRound: () => void): Rpc {
    const rpc = this.#rpc
    const after = async <T>(answer: Promise<T>, [tag]: readonly unknown[], method: string): Promise<T> => {
      if (method !== 'eth_getBlockByNumber' || tag !== 'latest') return answer
      await answer
      await this.read()
      onRound()
      return answer
    }
    return {
      get url() {
        return rpc.url
      },
      host: rpc.host,
      request: (method, params) => after(rpc.request(method, params), params, method),
      call: (method, params) => after(rpc.call(method, params), params, method),
      close: () => rpc.close(),
    }
  }

  #restart(): void {
    this.#team = new Team()
    this.#applied = 0
  }
}
