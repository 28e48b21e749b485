// The records that lead resolvers to a zone and to its children at the same edges: NS, DS, and the addresses of name
// servers within the zone.

import { securityOf } from '../delegation/evaluate-claims.ts'
import { types } from '../wire/codes.ts'
import { isWithin, type Name, rootName } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { Entry } from './change.ts'
import type { LogContent } from './change-log.ts'
import { addressRecords, addressSets, type GeneratedSet, recordsWith } from './generated-set.ts'
import { hasAddresses } from './implied-records.ts'
import { dataOfEntry, recordsOfSet } from './record-sets.ts'
import type { Child, NameServerHost, Surroundings } from './surroundings.ts'

interface Index {
  readonly children: ReadonlyMap<Name, Child>
  /** Name servers within the zone that have addresses. */
  readonly servers: ReadonlyMap<Name, { readonly addresses: readonly string[]; readonly ttlS: number }>
}

export class Delegations {
  readonly #log: LogContent
  readonly #around: Surroundings
  readonly #index: Index

  constructor(log: LogContent, around: Surroundings) {
    const { children = [] } = around
    const servers = [{ hosts: around.hosts, ttlS: around.hostsTtlS }, ...children].flatMap(
      ({ hosts, ttlS }) =>
        hosts
          .filter(
            ({ name, addresses }) => name !== log.apex && isWithin(name, log.apex) && addresses.length > 0,
          )
          .map(({ name, addresses }) => [name, { addresses, ttlS }] as const),
    )
    this.#log = log
    this.#around = around
    this.#index = { children: new Map(children.map(child => [child.apex, child])), servers: new Map(servers) }
  }

  /** Returns the names below the apex that get records. */
  owners(): Name[] {
    return [...this.#index.children.keys(), ...this.#index.servers.keys()]
  }

  childAt(owner: Name): Child | undefined {
    return this.#index.children.get(owner)
  }

  setsAt(name: string, owner: Name): GeneratedSet[] {
    const sets: GeneratedSet[] = []
    if (name === '@') {
      const records = nsRecords(owner, this.#around.hosts, this.#around.hostsTtlS)
      const isDisplaced = this.#log.entriesOf('@', 'NS').length > 0
      sets.push({ source: 'parent', type: 'NS', host: name, records, isDisplaced })
    }
    const child = this.childAt(owner)
    if (child !== undefined) {
      const common = { source: 'child', host: name, isDisplaced: false } as const
      sets.push(
        { ...common, type: 'NS', records: nsRecords(owner, child.hosts, child.ttlS) },
        {
          ...common,
          type: 'DS',
          records: recordsOfSet({ name, type: 'DS', entries: child.ds }, this.#log.apex),
        },
      )
    }
    const server = this.#index.servers.get(owner)
    if (server !== undefined) {
      const records = server.addresses.flatMap(address => addressRecords(owner, server.ttlS, address))
      sets.push(
        ...addressSets(records, { source: 'server', host: name, isDisplaced: hasAddresses(this.#log, name) }),
      )
    }
    return sets
  }

  /** Tools send updates to the primary of the SOA record. `chosen` is one that a tool has set. */
  primary(chosen: Name | undefined): Name | undefined {
    const { hosts, liveHosts = [] } = this.#around
    const isDown = (name: Name): boolean =>
      liveHosts.length > 0 && !liveHosts.includes(name) && this.#index.servers.has(name)
    if (chosen !== undefined && !isDown(chosen)) return chosen
    return liveHosts[0] ?? (hosts.find(({ name }) => isWithin(name, this.#log.apex)) ?? hosts[0])?.name
  }

  problems(): string[] {
    const own = this.#log.settings.primary ? [] : this.#log.entriesOf('@', 'NS')
    const { hosts } = this.#around
    if (own.length === 0 || hosts.length === 0 || otherServers(own, hosts).length < own.length) return []
    return ['has NS records, set by a dynamic update, that name none of the name servers at its parent']
  }
}

/** Returns the NS entries that name none of `hosts`. */
export function otherServers(entries: readonly Entry[], hosts: readonly NameServerHost[]): Entry[] {
  return entries.filter(({ data }) => {
    const server = absoluteName(data.toLowerCase(), rootName)
    return !hosts.some(({ name }) => name === server)
  })
}

/** Whether validators accept the child with these DS records. If its keys are unknown, the records are trusted. */
export function validates({ apex, keys }: Pick<Child, 'apex' | 'keys'>, ds: readonly RecordData[]): boolean {
  if (keys === undefined) return true
  const octets = keys.map(data => dataOctets(dataOfEntry('DNSKEY', { ttlS: 0, data })))
  return securityOf(apex, ds.map(dataOctets), octets) === 'secure'
}

function nsRecords(owner: Name, hosts: readonly NameServerHost[], ttlS: number) {
  const data = hosts.map(({ name }): RecordData => ({ kind: 'host', host: name }))
  return recordsWith(owner, types.NS, ttlS, data)
}
