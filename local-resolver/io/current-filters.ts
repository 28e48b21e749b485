// The filter of each client at the present time. A filter stays the same object until the settings, a list, a schedule
// or a pause change something, and `onChange` is then called.

import { type Clock, realClock } from '../../base/io/clock.ts'
import { withoutInterface } from '../../resolver/io/allowed-clients.ts'
import type { RuleStatus } from '../api/rules.ts'
import type { Client } from '../api/settings.ts'
import { type ComposedFilter, composeFilter, type RuleSet } from '../filter/compose-filter.ts'
import { type Clocks, type PauseRequest, Pauses } from '../filter/pauses.ts'
import { isClientAddress, type NamePolicy } from './name-policy.ts'

/** Timers stop while the machine sleeps, and miss a change of the system clock. */
const checkedEveryMs = 1000

export class CurrentFilters implements Disposable {
  readonly #onChange: () => void
  readonly #clock: Clock
  readonly #systemNow: () => number
  readonly #pauses = new Pauses()
  #policy: NamePolicy | undefined
  /** The key undefined stands for the common settings. */
  #sets = new Map<Client | undefined, RuleSet>()
  readonly #filters = new Map<Client | undefined, ComposedFilter>()
  /** Filters of the addresses that have a pause of their own, by address and entry. */
  readonly #pausedFilters = new Map<string, ComposedFilter>()
  #hasClientPauses = false
  #cancel = (): void => {}
  #isClosed = false

  constructor(onChange: () => void, clock = realClock, systemNow = Date.now) {
    this.#onChange = onChange
    this.#clock = clock
    this.#systemNow = systemNow
  }

  /** `address` may also be the name of an entry of `clients`. */
  filterOf(address: string): ComposedFilter {
    const client = this.#policy!.clientAt(address)
    const device = this.#hasClientPauses ? withoutInterface(address) : undefined
    if (device === undefined || this.#pauses.of(device) === undefined)
      return this.#filters.get(client) ?? this.#filters.get(undefined)!
    const key = `${device} ${client?.name ?? ''}`
    if (!this.#pausedFilters.has(key)) this.#pausedFilters.set(key, this.#compose(client, device))
    return this.#pausedFilters.get(key)!
  }

  /** Returns the filter that the client would have without pauses. */
  withoutPauses(address: string): ComposedFilter {
    return composeFilter(this.#sets.get(undefined)!, this.#ownOf(this.#policy!.clientAt(address)), [])
  }

  /** Applies new settings. The pause of an entry that is gone ends, unless a new entry has the same addresses. */
  use(policy: NamePolicy): void {
    const before = this.#policy
    this.#policy = policy
    const added = policy.clients.filter(({ name }) => !before?.clientAt(name))
    for (const { client } of this.#pauses.all) {
      if (client === undefined || isClientAddress(client) || policy.clientAt(client)) continue
      const addresses = `${before?.clientAt(client)?.addresses}`
      this.#pauses.move(client, added.find(one => `${one.addresses}` === addresses)?.name)
    }
    this.update()
  }

  pause(request: PauseRequest): void {
    this.#pauses.set(request, this.#clocks())
    this.update()
  }

  /** Replaces all filters. */
  update(): void {
    if (this.#policy === undefined || this.#isClosed) return
    const clocks = this.#clocks()
    this.#pauses.expire(clocks)
    this.#hasClientPauses = this.#pauses.all.some(({ client }) => client !== undefined)
    this.#sets = this.#policy.ruleSets(clocks.now)
    this.#filters.clear()
    this.#pausedFilters.clear()
    // Entries that only name a device share the common filter, and so the cached answers.
    for (const client of this.#sets.keys())
      if (client === undefined || !isOnlyName(client) || this.#pauses.of(client.name) !== undefined)
        this.#filters.set(client, this.#compose(client))
    this.#onChange()
    const changes = [
      ...this.#schedules().flatMap(({ changesAt }) => changesAt ?? []),
      ...this.#pauses.all.map(({ until }) => until),
    ]
    this.#cancel()
    if (changes.length > 0) this.#watch(clocks.now, Math.min(...changes))
  }

  status(): RuleStatus {
    const { timeZone, services } = this.#policy!
    const running = this.#schedules().filter(({ isRunning }) => isRunning)
    return {
      pausedUntil: this.#pauses.of(undefined)?.until ?? null,
      pauses: this.#pauses.all,
      timeZone: timeZone?.name ?? null,
      runningSchedules: running.map(({ name, changesAt }) => ({ name, until: changesAt ?? null })),
      serviceProblem: services.problem(),
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancel()
  }

  #clocks(): Clocks {
    return { now: this.#systemNow(), steadyNow: this.#clock.now() }
  }

  #schedules() {
    return [...this.#sets.values()].flatMap(set => set.schedules)
  }

  #ownOf(client: Client | undefined) {
    return client && { client, set: this.#sets.get(client)! }
  }

  #compose(client: Client | undefined, device?: string): ComposedFilter {
    const pauses = this.#pauses.covering([client?.name, device])
    return composeFilter(this.#sets.get(undefined)!, this.#ownOf(client), pauses)
  }

  /** Updates the filters when the system clock leaves the time for which they were made. */
  #watch(from: number, until: number): void {
    this.#cancel = this.#clock.after(Math.min(until - this.#systemNow(), checkedEveryMs), () => {
      const clocks = this.#clocks()
      if (clocks.now < from || clocks.now >= until || this.#pauses.expire(clocks)) this.update()
      else this.#watch(from, until)
    })
  }
}

function isOnlyName(client: Client): boolean {
  const { usesCommonLists, usesCommonServices = true, safeSearch } = client
  const lists = [client.rules, client.block, client.unblock, client.blockServices, client.schedules]
  return (
    usesCommonLists && usesCommonServices && safeSearch === undefined && lists.every(list => !list?.length)
  )
}
