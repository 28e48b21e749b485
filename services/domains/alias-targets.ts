// The addresses of ALIAS targets. An edge keeps them for one part of their TTL, and leaves the rest to resolvers, so
// that no address outlives it. The last known addresses stay while the servers of a target fail, also over a restart.

import * as v from 'valibot'
import type { StateFile } from '../../base/io/state-file.ts'
import type { RecordResolver } from '../../resolver/changes/io/resolve-records.ts'
import { parseName } from '../../resolver/wire/name.ts'
import type { BaseHost } from '../host.ts'

const stored = v.object({
  version: v.literal(1),
  targets: v.array(
    v.object({
      host: v.string(),
      addresses: v.array(v.string()),
      ttlS: v.optional(v.number()),
      former: v.optional(v.array(v.string()), []),
    }),
  ),
})

interface Target {
  readonly host: string
  /** Undefined until a look-up succeeds. */
  addresses: readonly string[] | undefined
  /** The part of its TTL that answers may carry. */
  ttlS?: number | undefined
  /** Addresses that it had before, the latest first. */
  former: readonly string[]
  dueAt: number
  isTried: boolean
}

/** A look-up begins `lead` early, because it waits for one round, and its result for another. */
const intervalS = { min: 1, max: 3600, lead: 2, afterFailure: 10 }
const runningMax = 32
const addressesMax = 32
const formerMax = 64

export class AliasTargets {
  readonly #resolver: Pick<RecordResolver, 'addresses'>
  readonly #onChange: (host: string) => void
  readonly #onBug: (error: unknown) => void
  readonly #now: () => number
  readonly #targets = new Map<string, Target>()
  #file: StateFile<unknown> | undefined
  #running = 0

  private constructor(
    { log, clock }: BaseHost,
    resolver: Pick<RecordResolver, 'addresses'>,
    onChange: (host: string) => void,
  ) {
    this.#now = clock.now
    this.#resolver = resolver
    this.#onChange = onChange
    this.#onBug = err => log.error({ err }, 'looking up the target of an ALIAS failed')
  }

  static async open(
    host: BaseHost,
    resolver: Pick<RecordResolver, 'addresses'>,
    onChange: (host: string) => void,
  ): Promise<AliasTargets> {
    const aliases = new AliasTargets(host, resolver, onChange)
    const codec = {
      parse: (json: unknown) => (v.is(stored, json) ? v.parse(stored, json).targets : undefined),
      text() {
        const known = [...aliases.#targets.values()].filter(({ addresses }) => addresses !== undefined)
        return JSON.stringify({
          version: 1,
          targets: known.map(({ host, addresses, ttlS, former }) => ({ host, addresses, ttlS, former })),
        })
      },
    }
    const file = await host.openStateFile('aliases.json', codec)
    for (const target of file.restored)
      aliases.#targets.set(target.host, { ...target, dueAt: 0, isTried: true })
    aliases.#file = file
    return aliases
  }

  /** Begins to look the host up if it is new. `isTried` is false until the first look-up has ended. */
  get(host: string): Pick<Target, 'addresses' | 'ttlS' | 'isTried'> {
    const known = this.#targets.get(host)
    if (known !== undefined) return known
    const target: Target = { host, addresses: undefined, former: [], dueAt: 0, isTried: false }
    this.#targets.set(host, target)
    this.#lookUp(target)
    return target
  }

  hasHad(host: string, address: string): boolean {
    const { addresses = [], former = [] } = this.#targets.get(host.toLowerCase()) ?? {}
    return addresses.includes(address) || former.includes(address)
  }

  /** Looks up the targets that are due, and forgets those that no zone uses. */
  round(used: ReadonlySet<string>): void {
    for (const target of [...this.#targets.values()].sort((a, b) => a.dueAt - b.dueAt)) {
      if (!used.has(target.host)) this.#targets.delete(target.host)
      else if (target.dueAt <= this.#now()) this.#lookUp(target)
    }
  }

  #lookUp(target: Target): void {
    if (this.#running >= runningMax) return
    this.#running++
    target.dueAt = Number.POSITIVE_INFINITY
    void this.#resolve(target)
      .catch(this.#onBug)
      .finally(() => this.#running--)
  }

  async #resolve(target: Target): Promise<void> {
    const found = await this.#resolver.addresses(parseName(target.host))
    const addresses = found?.addresses.slice(0, addressesMax) ?? target.addresses
    const keptS = Math.min(intervalS.max, Math.ceil((found?.ttlS ?? 0) / 2))
    const ttlS = found?.addresses.length ? found.ttlS - keptS : target.ttlS
    const isChanged =
      !target.isTried || addresses?.join() !== target.addresses?.join() || ttlS !== target.ttlS
    const restS = found?.addresses.length
      ? Math.max(intervalS.min, keptS - intervalS.lead)
      : intervalS.afterFailure
    const known = new Set([...(target.addresses ?? []), ...target.former])
    const former = [...known.difference(new Set(addresses))].slice(0, formerMax)
    Object.assign(target, { addresses, ttlS, former, isTried: true, dueAt: this.#now() + 1000 * restS })
    if (!isChanged) return
    this.#file?.write()
    this.#onChange(target.host)
  }
}
