// The devices that use the local resolver, and their names: from local records, DHCP leases and the router.
//
// A device chooses its own name, so a name is only a label for the page. Rules are selected by name-policy.ts alone.

import { batchRuns } from '../../base/concurrency/batched-runs.ts'
import { within } from '../../base/concurrency/within.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'
import { addressText, isPrivateAddress } from '../../base/ip-address.ts'
import { withoutInterface } from '../../resolver/io/allowed-clients.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { Device } from '../api/history.ts'
import { groupDevices } from '../group-devices.ts'
import { deviceName } from '../parse-leases.ts'
import { forwardRules } from '../recursive/parse-forwarders.ts'
import { LeaseFiles } from './lease-files.ts'
import type { NamePolicy } from './name-policy.ts'
import { Neighbours } from './neighbours.ts'
import type { ResolverParts } from './open-responder.ts'
import { RouterNames } from './router-names.ts'

const refreshedEveryMs = 60_000
const neighboursMs = 30_000
/** Time for which the page waits for the router. */
const routerWaitMs = 300
const localNamesMax = 5000

type Parts = Pick<ResolverParts, 'settings' | 'recursor' | 'policy' | 'history'>

export class Devices implements Disposable {
  readonly #parts: Parts
  readonly #log: Log
  readonly #leases: LeaseFiles
  readonly #router: RouterNames
  readonly #neighbours = new Neighbours()
  readonly #localNames = new WeakMap<NamePolicy['hosts'], ReadonlyMap<string, Name>>()
  readonly #readLeases = batchRuns(() => this.#leases.refresh(this.#parts.settings.leases))
  readonly #stop: () => void
  #neighboursAt = 0
  #addressCount = 0

  constructor(parts: Parts, serverPort: number, log: Log) {
    this.#parts = parts
    this.#log = log
    this.#leases = new LeaseFiles(log)
    this.#router = new RouterNames({
      forwards: () => forwardRules(parts.settings.forward),
      networkServers: () => parts.recursor.link.servers,
      serverPort,
      now: realClock.now,
    })
    const logBug = (error: unknown): void => this.#logBug(error)
    this.#stop = startInterval(refreshedEveryMs, () => this.#nameActiveDevices(), logBug)
  }

  /** Returns why files of leases are not used. */
  problems(): string[] {
    return this.#leases.problems()
  }

  /** Returns the devices that are in the log, or have asked since the start while it included clients. */
  async list(): Promise<Device[]> {
    const { history, settings } = this.#parts
    const logged = (await history.queries()?.top('client', settings.logDays + 1)) ?? []
    const seen = new Map([...history.statistics.clients].reverse())
    const lastAt = (address: string): number => seen.get(address)?.lastAt ?? 0
    const addresses = [...new Set([...seen.keys(), ...logged.slice(0, 1000).map(({ name }) => name)])]
    await this.#refresh(addresses)
    addresses.sort((a, b) => lastAt(b) - lastAt(a))
    return groupDevices(addresses, address => this.#neighbours.hardwareOf(address), seen).map(device => ({
      ...device,
      name: device.addresses.map(address => this.#nameOf(address)).find(Boolean) ?? '',
      label: this.#parts.policy.clientAt(device.addresses[0]!)?.name ?? '',
      lastAt: lastAt(device.addresses[0]!) || null,
    }))
  }

  /** Returns the address with the name of its device, if that is known already. */
  describe(address: string): string {
    const name = this.#parts.policy.clientAt(address)?.name ?? this.#nameOf(address)
    return name ? `${name} (${address})` : address
  }

  [Symbol.dispose](): void {
    this.#stop()
    this.#router.close()
  }

  /** Leaves out silent devices, because a laptop would ask each later network for those of an earlier one. */
  async #nameActiveDevices(): Promise<void> {
    const since = Date.now() - 2 * refreshedEveryMs
    const active = [...this.#parts.history.statistics.clients].filter(([, { lastAt }]) => lastAt > since)
    if (active.length === 0) return
    await this.#readLeases()
    await this.#askRouter(active.map(([address]) => address))
  }

  async #refresh(addresses: readonly string[]): Promise<void> {
    await this.#readLeases()
    const isLocal = (address: string): boolean => isPrivateAddress(address) || address.includes(':')
    const isDue =
      addresses.length !== this.#addressCount || realClock.now() - this.#neighboursAt > neighboursMs
    if (addresses.some(isLocal) && isDue) {
      this.#addressCount = addresses.length
      this.#neighboursAt = realClock.now()
      await this.#neighbours.refresh().catch(withoutFault)
    }
    const asked = this.#askRouter(addresses).catch(error => this.#logBug(error))
    await within(realClock, routerWaitMs, asked)
  }

  #askRouter(addresses: readonly string[]): Promise<void> {
    return this.#router.refresh(addresses.filter(address => this.#ownNameOf(address) === undefined))
  }

  #nameOf(address: string): string | undefined {
    return this.#ownNameOf(address) ?? this.#router.nameOf(address)
  }

  #ownNameOf(address: string): string | undefined {
    const { policy } = this.#parts
    if (!this.#localNames.has(policy.hosts)) this.#localNames.set(policy.hosts, localNames(policy))
    const local = this.#localNames.get(policy.hosts)!.get(withoutInterface(address))
    return local === undefined ? this.#leases.nameOf(withoutInterface(address)) : deviceName(nameText(local))
  }

  #logBug(err: unknown): void {
    this.#log.error({ err }, 'naming the devices failed because of a bug')
  }
}

/** Returns the first name of each address in the user's own records. */
function localNames({ hosts, records }: NamePolicy): Map<string, Name> {
  const names = new Map<string, Name>()
  const add = (name: Name, bytes: Uint8Array): void => {
    const address = addressText(bytes)
    if (!names.has(address) && !name.startsWith('\x01*')) names.set(address, name)
  }
  for (const [name, addresses] of [...hosts].slice(0, localNamesMax))
    for (const bytes of addresses) add(name, bytes)
  for (const [name, sets] of [...records].slice(0, localNamesMax))
    for (const data of sets.flatMap(set => set.data)) if (data.kind === 'address') add(name, data.bytes)
  return names
}
