// Gives each engine the eviction policy of its site. An engine keeps its policy, so a change ends it.

import { within } from '../../../base/concurrency/within.ts'
import { withoutFault } from '../../../base/fault.ts'
import {
  type EvictionPolicy,
  evictionKey,
  parseEvictionPolicy,
} from '../../../registry-contract/names/eviction-policies.ts'
import type { Host } from '../../../services/host.ts'
import { labelOfSpace, tenureOfSpace } from '../../../services/key-value/value-spaces.ts'

type PolicyHost = Pick<Host, 'access' | 'clock' | 'every'>

interface RunningEngine {
  readonly space: string
  readonly policy: EvictionPolicy
  end(): void
}

const reviewMs = 5000
/** A silent chain delays the start of an engine by this time. */
const readMs = 1000

export class EnginePolicies {
  readonly #host: PolicyHost
  readonly #running = new Set<RunningEngine>()

  constructor(host: PolicyHost) {
    this.#host = host
    host.every(reviewMs, 'reading the eviction policies of sites', () => this.#review())
  }

  /** Returns undefined while the chain does not say. */
  async read(space: string): Promise<EvictionPolicy | undefined> {
    // Redis clients reach no other space of a site.
    if (space !== tenureOfSpace(space)) return 'noeviction'
    const { access, clock } = this.#host
    const reading = access.textRecord(labelOfSpace(space), evictionKey).catch(withoutFault)
    const text = await within(clock, readMs, reading)
    return text === undefined ? undefined : (parseEvictionPolicy(text) ?? 'noeviction')
  }

  watch(engine: RunningEngine, ended: AbortSignal): void {
    if (ended.aborted) return
    this.#running.add(engine)
    ended.addEventListener('abort', () => this.#running.delete(engine))
  }

  async #review(): Promise<void> {
    for (const engine of [...this.#running]) {
      const policy = (await this.read(engine.space)) ?? engine.policy
      if (policy !== engine.policy && this.#running.delete(engine)) engine.end()
    }
  }
}
