// What the settings say about names: the rules for each client, and the user's own records.

import { join } from 'node:path'
import { isUrl } from '../../base/io/download-lists.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { networkTest, withoutInterface } from '../../resolver/io/allowed-clients.ts'
import { isWithin, type Name } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { type Rrset, setsByOwner } from '../../resolver/zone/rrset.ts'
import type { Client } from '../api/settings.ts'
import { type BlockedNames, type Decision, hasRewrites } from '../filter/blocked-names.ts'
import type { RuleSet } from '../filter/compose-filter.ts'
import { type BlockListOptions, BlockLists, type ListSource } from '../filter/io/block-list-files.ts'
import { type LocalTime, scheduleState, TimeZone } from '../filter/schedules.ts'
import { hardwareAddressIn } from '../hardware-address.ts'
import { plainAddress } from '../plain-address.ts'
import { forwardRules, isPublicForwarder } from '../recursive/parse-forwarders.ts'
import { namesWithPublicRecords } from '../recursive/public-records.ts'
import { domainOf, forwardedDomains, type ResolverSettings } from '../resolver-settings.ts'
import { BlockedServices } from './blocked-services.ts'
import { Neighbours } from './neighbours.ts'
import { type RuleSources, ruleSources } from './rule-sources.ts'

/** The key undefined stands for the common settings. */
type SourcesByClient = ReadonlyMap<Client | undefined, RuleSources>

const clientsKept = 10_000

export const isClientAddress = (text: string): boolean => isIpAddress(withoutInterface(text))

export class NamePolicy implements Disposable {
  readonly lists: BlockLists
  readonly services: BlockedServices
  /** Set only if there is a schedule, because its data take memory. */
  readonly timeZone: TimeZone | undefined
  hosts: BlockedNames['hosts'] = new Map()
  readonly publicHosts: ReadonlySet<Name>
  records: ReadonlyMap<Name, readonly Rrset[]> = new Map()
  inlineRecords: readonly ResourceRecord[] = []
  /** Set only if a client has a hardware address. */
  readonly neighbours: Neighbours | undefined
  readonly #clientsByHardware = new Map<string | undefined, Client>()
  readonly #settings: ResolverSettings
  readonly #privateDomains: readonly Name[]
  readonly #homeDomains: readonly Name[]
  readonly #clients: readonly { readonly client: Client; readonly has: (address: string) => boolean }[]
  readonly #clientsByAddress = new Map<string, Client | undefined>()
  readonly #sources: SourcesByClient

  /** Takes unchanged lists from `before`. Faults: input/invalid, name/invalid, config/*, bytes/too-large. */
  static async open(settings: ResolverSettings, options: BlockListOptions, before?: NamePolicy) {
    let policy: NamePolicy | undefined
    const onChange = (): void => {
      if (policy !== undefined) policy.#readRecords()
      options.onChange()
    }
    const sources = new Map([undefined, ...settings.clients].map(one => [one, ruleSources(settings, one)]))
    const all = [...sources.values()]
    const schedules = all.flatMap(set => set.schedules)
    const files = [
      ...all.flatMap(set => [...set.lists, ...set.rules]),
      ...schedules.flatMap(one => one.rules),
    ]
    const used = [
      ...all.flatMap(set => set.services),
      ...schedules.flatMap(one => one.schedule.blockServices ?? []),
    ]
    using opened = new DisposableStack()
    const serviceOptions = { ...options, folder: join(options.folder, '..', 'services') }
    const services = opened.use(await BlockedServices.open(settings.serviceList, used, serviceOptions))
    const listOptions = { ...options, onChange, disabled: settings.disabledLists }
    const lists = opened.use(await BlockLists.open(files, listOptions, before?.lists))
    policy = new NamePolicy(settings, sources, lists, services)
    await policy.neighbours?.refresh()
    opened.move()
    return policy
  }

  private constructor(
    settings: ResolverSettings,
    sources: SourcesByClient,
    lists: BlockLists,
    services: BlockedServices,
  ) {
    this.lists = lists
    this.services = services
    this.#sources = sources
    const hasSchedules = [...sources.values()].some(({ schedules }) => schedules.length > 0)
    // A wrong name is reported even before the first schedule.
    const timeZone = hasSchedules || settings.timeZone !== '' ? new TimeZone(settings.timeZone) : undefined
    this.timeZone = hasSchedules ? timeZone : undefined
    this.#settings = settings
    this.publicHosts = namesWithPublicRecords(settings.localRecords)
    this.#privateDomains = [...settings.privateDomain.map(domainOf), ...forwardedDomains(settings)]
    this.#homeDomains = forwardRules(settings.forward)
      .filter(({ domain, forwarders }) => domain !== '' && !forwarders.every(isPublicForwarder))
      .map(({ domain }) => domain)
    this.#clients = settings.clients.map(client => ({
      client,
      has: networkTest(
        client.addresses.filter(text => !hardwareAddressIn(text)).map(plainAddress),
        `the client "${client.name}":`,
      ),
    }))
    for (const client of settings.clients.toReversed())
      for (const hardware of client.addresses.map(hardwareAddressIn))
        if (hardware !== undefined) this.#clientsByHardware.set(hardware, client)
    this.neighbours = this.#clientsByHardware.size > 0 ? new Neighbours() : undefined
    this.#readRecords()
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
    const plain = plainAddress(address)
    const client =
      matching.find(({ addresses }) => addresses.map(plainAddress).includes(plain)) ?? matching[0]
    if (this.#clientsByAddress.size >= clientsKept) this.#clientsByAddress.clear()
    this.#clientsByAddress.set(address, client)
    return client
  }

  get clients(): Client[] {
    return this.#clients.map(({ client }) => client)
  }

  /** Returns the rules of each entry of `clients` at a time, and for the key undefined the common ones. */
  ruleSets(now: number): Map<Client | undefined, RuleSet> {
    const time = this.timeZone?.localTime(now)
    return new Map([...this.#sources].map(([client, sources]) => [client, this.#ruleSet(sources, time)]))
  }

  async textOf(rule: Decision): Promise<string> {
    return this.services.textOf(rule) ?? this.lists.lineOf(rule.source, rule.line)
  }

  isPrivate(name: Name): boolean {
    return this.#privateDomains.some(domain => isWithin(name, domain))
  }

  /** Returns whether the name is forwarded to a server of the home. */
  isAtHome(name: Name): boolean {
    return this.#homeDomains.some(domain => isWithin(name, domain))
  }

  [Symbol.dispose](): void {
    this.lists[Symbol.dispose]()
    this.services[Symbol.dispose]()
  }

  #clientNamed(text: string): Client | undefined {
    const { clients } = this.#settings
    return (
      clients.find(({ name }) => name === text) ??
      clients.find(({ name }) => name.toLowerCase() === text.toLowerCase())
    )
  }

  #ruleSet(sources: RuleSources, time: LocalTime | undefined): RuleSet {
    const rulesOf = (sources: readonly ListSource[]): BlockedNames[] =>
      sources.map(source => this.lists.get(source)).flatMap(({ rules, names }) => (names > 0 ? rules : []))
    const rules = rulesOf(sources.rules)
    const namingLists = rulesOf(sources.lists.filter(({ file }) => !isUrl(file))).filter(hasRewrites)
    return {
      rules,
      services: this.services.rulesOf(sources.services),
      lists: rulesOf(sources.lists),
      namingLists,
      hasRewrites: namingLists.length > 0 || rules.some(hasRewrites),
      schedules: sources.schedules.map(({ name, schedule, rules }) => ({
        ...scheduleState(schedule, time!),
        name,
        blockAll: schedule.blockAll === true,
        rules: rulesOf(rules),
        services: this.services.rulesOf(schedule.blockServices ?? []),
      })),
      safeSearch: sources.safeSearch,
    }
  }

  #readRecords(): void {
    const { rules, lists } = this.#sources.get(undefined)!
    const read = [...rules, ...lists].map(source => this.lists.get(source))
    this.records = setsByOwner(read.flatMap(({ records }) => records))
    this.inlineRecords = read.flatMap(({ source, records }) => (source.text === undefined ? [] : records))
    this.hosts = new Map()
    for (const [name, addresses] of read.flatMap(({ rules }) => [...rules.hosts]))
      this.hosts.set(name, [...(this.hosts.get(name) ?? []), ...addresses])
  }
}
