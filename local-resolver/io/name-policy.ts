// What the settings say about names: the rules for each client, and the user's own records.

import { isIpAddress } from '../../base/ip-address.ts'
import type { BlockedNames, Filter } from '../../resolver/recursive/blocked-names.ts'
import { networkTest, withoutInterface } from '../../resolver/recursive/io/allowed-clients.ts'
import {
  type BlockListOptions,
  BlockLists,
  type ListSource,
} from '../../resolver/recursive/io/block-list-files.ts'
import { isWithin, type Name } from '../../resolver/wire/name.ts'
import { type Rrset, setsByOwner } from '../../resolver/zone/rrset.ts'
import { domainOf, forwardedDomains, type ResolverSettings } from '../resolver-settings.ts'
import { hardwareAddressIn, Neighbours } from './neighbours.ts'

type Client = ResolverSettings['clients'][number]

const clientsKept = 10_000

export const isClientAddress = (text: string): boolean => isIpAddress(withoutInterface(text))

export class NamePolicy implements Disposable {
  readonly lists: BlockLists
  hosts: BlockedNames['hosts'] = new Map()
  records: ReadonlyMap<Name, readonly Rrset[]> = new Map()
  /** Set only if a client has a hardware address. */
  readonly neighbours: Neighbours | undefined
  readonly #clientsByHardware = new Map<string | undefined, Client>()
  readonly #settings: ResolverSettings
  readonly #privateDomains: readonly Name[]
  readonly #clients: readonly { readonly client: Client; readonly has: (address: string) => boolean }[]
  readonly #clientsByAddress = new Map<string, Client | undefined>()
  #filters = new Map<Client | undefined, Filter>()

  /** Takes unchanged lists from `before`. Faults: input/invalid, name/invalid, config/*, bytes/too-large. */
  static async open(settings: ResolverSettings, options: BlockListOptions, before?: NamePolicy) {
    let policy: NamePolicy | undefined
    const onChange = (): void => {
      if (policy !== undefined) policy.#combine()
      options.onChange()
    }
    const sources = [commonSources(settings), ...settings.clients.map(sourcesOf)]
    const all = sources.flatMap(({ own, lists }) => [...lists, ...own])
    const lists = await BlockLists.open(all, { ...options, onChange }, before?.lists)
    try {
      policy = new NamePolicy(settings, lists)
      await policy.neighbours?.refresh()
      return policy
    } catch (error) {
      lists[Symbol.dispose]()
      throw error
    }
  }

  private constructor(settings: ResolverSettings, lists: BlockLists) {
    this.lists = lists
    this.#settings = settings
    this.#privateDomains = [...settings.privateDomain.map(domainOf), ...forwardedDomains(settings)]
    this.#clients = settings.clients.map(client => ({
      client,
      has: networkTest(
        client.addresses.filter(text => !hardwareAddressIn(text)),
        `the client "${client.name}":`,
      ),
    }))
    for (const client of settings.clients.toReversed())
      for (const hardware of client.addresses.map(hardwareAddressIn))
        if (hardware !== undefined) this.#clientsByHardware.set(hardware, client)
    this.neighbours = this.#clientsByHardware.size > 0 ? new Neighbours() : undefined
    this.#combine()
  }

  get hasClients(): boolean {
    return this.#clients.length > 0
  }

  /**
   * Returns the entry that names the device or the address itself, or else the first one with its network. People may
   * give the name of an entry or a hardware address in place of an address.
   */
  clientAt(address: string): Client | undefined {
    if (this.#clients.length === 0) return undefined
    if (!isClientAddress(address))
      return this.#clientNamed(address) ?? this.#clientsByHardware.get(hardwareAddressIn(address))
    const device = this.neighbours && this.#clientsByHardware.get(this.neighbours.hardwareOf(address))
    if (device !== undefined) return device
    if (this.#clientsByAddress.has(address)) return this.#clientsByAddress.get(address)
    const matching = this.#clients.filter(({ has }) => has(address)).map(({ client }) => client)
    const client = matching.find(({ addresses }) => addresses.includes(address)) ?? matching[0]
    if (this.#clientsByAddress.size >= clientsKept) this.#clientsByAddress.clear()
    this.#clientsByAddress.set(address, client)
    return client
  }

  /** Returns the addresses of an entry, with the present ones of its devices. */
  addressesOf({ addresses }: Client): string[] {
    return addresses.flatMap(text => {
      const hardware = hardwareAddressIn(text)
      return hardware === undefined ? text : this.neighbours!.addressesOf(hardware)
    })
  }

  filterOf(address: string): Filter {
    return this.#filters.get(this.clientAt(address))!
  }

  isPrivate(name: Name): boolean {
    return this.#privateDomains.some(domain => isWithin(name, domain))
  }

  [Symbol.dispose](): void {
    this.lists[Symbol.dispose]()
  }

  #clientNamed(text: string): Client | undefined {
    const { clients } = this.#settings
    return (
      clients.find(({ name }) => name === text) ??
      clients.find(({ name }) => name.toLowerCase() === text.toLowerCase())
    )
  }

  #combine(): void {
    const rulesOf = (sources: readonly ListSource[]): BlockedNames[] =>
      sources.map(source => this.lists.get(source)).flatMap(({ rules, names }) => (names > 0 ? rules : []))
    const { own, lists } = commonSources(this.#settings)
    const common = { own: rulesOf(own), lists: rulesOf(lists) }
    this.#filters = new Map([[undefined, common]])
    for (const { client } of this.#clients) {
      const more = client.usesCommonLists ? common : { own: [], lists: [] }
      const { own, lists } = sourcesOf(client)
      this.#filters.set(client, {
        own: [...rulesOf(own), ...more.own],
        lists: [...rulesOf(lists), ...more.lists],
      })
    }
    const read = [...own, ...lists].map(source => this.lists.get(source))
    this.records = setsByOwner(read.flatMap(({ records }) => records))
    this.hosts = new Map()
    for (const [name, addresses] of read.flatMap(({ rules }) => [...rules.hosts]))
      this.hosts.set(name, [...(this.hosts.get(name) ?? []), ...addresses])
  }
}

interface Sources {
  readonly own: readonly ListSource[]
  readonly lists: readonly ListSource[]
}

function commonSources(settings: ResolverSettings): Sources {
  const { rules, localRecords } = settings
  // Each reader gets all lines, so that it counts them as the user does.
  const isHostsLine = (line: string): boolean => isIpAddress(line.trim().split(/\s/)[0]!)
  const kinds = ['hosts', 'block', 'unblock', 'records'] as const
  return {
    own: inline('block', 'rules', rules),
    lists: [
      ...kinds.flatMap(kind => settings[kind].map(file => ({ kind, file }))),
      ...inline(
        'hosts',
        'localRecords',
        localRecords.map(line => (isHostsLine(line) ? line : '')),
      ),
      ...inline(
        'records',
        'localRecords',
        localRecords.map(line => (isHostsLine(line) ? '' : line.trim())),
      ),
    ],
  }
}

function sourcesOf({ name, block, rules }: Client): Sources {
  return {
    own: inline('block', `rules of ${name}`, rules),
    lists: block.map(file => ({ kind: 'block', file })),
  }
}

function inline(kind: ListSource['kind'], file: string, lines: readonly string[]): ListSource[] {
  return lines.some(line => line !== '') ? [{ kind, file, text: `${lines.join('\n')}\n` }] : []
}
