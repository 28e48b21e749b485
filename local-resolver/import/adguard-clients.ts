// Converts the clients of AdGuard Home, and gives each one the rules whose `$client` and `$ctag` select it.

import { parseIpNetwork } from '../../base/ip-address.ts'
import type { AdguardRule } from './adguard-rules.ts'
import { readServices, type Services } from './adguard-services.ts'
import {
  type Conversion,
  contains,
  type Device,
  deviceAddressIn,
  type Filter,
  type List,
  prefixOf,
} from './conversion.ts'
import type { Problem } from './omissions.ts'
import type { Section } from './section.ts'

interface AdguardClient {
  device: Device
  /** The name in rules. An address that a rule singles out keeps the name of its client. */
  readonly name: string
  readonly tags: readonly string[]
  readonly isFiltered: boolean
}

export interface AdguardFilters {
  readonly lists: readonly List[]
  readonly rules: readonly AdguardRule[]
  /** Rules that also apply to clients without filtering. */
  readonly forAll: readonly string[]
  readonly isFiltered: boolean
}

const onlineChecks: Readonly<Record<string, Problem>> = {
  parental_enabled: {
    what: 'Parental control is an online service of AdGuard. Adult sites are no longer blocked by it.',
    hint: 'Add a list of adult sites, such as https://nsfw.oisd.nl, for all or for the devices of children.',
    isImportant: true,
  },
  safebrowsing_enabled: {
    what: 'Safe browsing is an online service of AdGuard. Malware and phishing are no longer blocked by it.',
    hint: 'Add a list of such sites, or use a forwarder that blocks them, such as tls://dns.quad9.net.',
    isImportant: true,
  },
}
const ownUpstreams: Problem = {
  what: 'A client cannot have its own forwarders. Whatever they have filtered is no longer blocked for it.',
  hint: 'Give the client block lists of its own.',
  isImportant: true,
}
const unlogged: Problem = {
  what: 'A client cannot be left out of the query log.',
  hint: 'Set `queryLog: names` to log no clients, or `queryLog: off`.',
  isImportant: true,
}
const clientId: Problem = {
  what: 'The resolver knows no ClientIDs, so the settings and rules of this client do not apply to it.',
  hint: 'Add the IP or MAC address of the device to a client on the page.',
  isImportant: true,
}
const unknownClient: Problem = {
  what: 'The rule names a client whose address is unknown.',
  hint: 'Add the device as a client on the page, and give it the rule.',
  isImportant: true,
}

/** Returns whether safe search is on, and reports the protections that have no counterpart. */
export function readProtections(owner: Section, conversion: Conversion, client?: string): boolean {
  for (const [key, problem] of Object.entries(onlineChecks))
    if (owner.flag(key)) conversion.omit(owner.placeOf(key), problem, client)
  const engines = owner.section('safe_search')
  const isOn = engines.flag('enabled', owner.flag('safesearch_enabled'))
  const exempt = engines.keys().filter(engine => !engines.flag(engine) && engine !== 'enabled')
  const what = 'Safe search has one switch, so it also applies to the sites that you had exempted.'
  const hint = 'Give devices that need these sites unfiltered `safeSearch: false`.'
  if (isOn && exempt.length > 0)
    conversion.omit(owner.placeOf('safe_search'), { what, hint }, exempt.join(', '))
  return isOn
}

export function convertClients(top: Section, filters: AdguardFilters, conversion: Conversion): void {
  const isList = Array.isArray(top.value('clients'))
  if (!isList) top.section('clients').ignore('runtime_sources')
  const sections = isList ? top.sections('clients') : top.section('clients').sections('persistent')
  const clients = sections.flatMap(section => readClient(section, filters.isFiltered, conversion) ?? [])
  const named = new Set(filters.rules.flatMap(({ clients }) => [...clients.only, ...clients.except]))
  const networks = [...named].filter(parseIpNetwork).sort((a, b) => prefixOf(a) - prefixOf(b))
  for (const network of networks) singleOut(network.toLowerCase(), clients, filters.isFiltered)
  for (const rule of filters.rules) {
    const isKnown = (value: string): boolean => clients.some(client => isNamedBy(client, value))
    if (![...rule.clients.only, ...rule.clients.except].every(isKnown))
      conversion.omit(rule.place, unknownClient, rule.original)
  }
  const others = { device: { name: '', addresses: [] }, name: '', tags: [], isFiltered: filters.isFiltered }
  const common = filterOf(others, filters)
  const kept = filters.isFiltered ? [] : filters.rules.map(({ original }) => `# ${original}`)
  conversion.setFilters(
    { ...common, rules: [...common.rules, ...kept] },
    clients.map(client => ({ device: client.device, filter: filterOf(client, filters) })),
    filters.isFiltered ? [] : filters.lists,
  )
}

function readClient(
  section: Section,
  isFiltered: boolean,
  conversion: Conversion,
): AdguardClient | undefined {
  section.ignore(`uid ignore_statistics upstreams_cache_enabled upstreams_cache_size filtering_enabled safe_search
    safesearch_enabled parental_enabled safebrowsing_enabled blocked_services`)
  const name = section.text('name')
  const addresses = ['ids', 'ip', 'mac'].flatMap(key =>
    section.texts(key).flatMap(id => {
      // A ClientID admits its holder, like a password.
      const address = deviceAddressIn(id)
      if (address === undefined) conversion.omit(section.placeOf(key), clientId, name)
      return address ?? []
    }),
  )
  if (section.texts('upstreams').some(line => !line.startsWith('#')))
    conversion.omit(section.placeOf('upstreams'), ownUpstreams, name)
  if (section.flag('ignore_querylog') && conversion.settings.queryLog === 'clients')
    conversion.omit(section.placeOf('ignore_querylog'), unlogged, name)
  const hasOwnSettings = !section.flag('use_global_settings')
  const safeSearch = hasOwnSettings && readProtections(section, conversion, name)
  // Versions without blocked services lack the key.
  const usesCommonServices = section.flag(
    'use_global_blocked_services',
    !section.keys().includes('blocked_services'),
  )
  const services: Services = usesCommonServices ? {} : readServices(section, conversion)
  const tags = section.texts('tags')
  if (addresses.length === 0) return undefined
  return {
    device: {
      name,
      addresses: [...new Set(addresses)],
      ...(hasOwnSettings && { safeSearch }),
      ...(!usesCommonServices && { usesCommonServices, ...services }),
    },
    name,
    tags,
    isFiltered: hasOwnSettings ? section.flag('filtering_enabled') : isFiltered,
  }
}

function isNamedBy({ name, device }: AdguardClient, value: string): boolean {
  return name === value || device.addresses.some(address => contains(value, address))
}

/** Makes sure that an address or network of a rule is a client by itself, with the settings that it had. */
function singleOut(network: string, clients: AdguardClient[], isFiltered: boolean): void {
  const owner = clients
    .flatMap(client => client.device.addresses.map(address => ({ client, address })))
    .filter(({ address }) => contains(address, network))
    .sort((a, b) => prefixOf(b.address) - prefixOf(a.address))[0]
  if (owner === undefined) {
    clients.push({ device: { name: network, addresses: [network] }, name: '', tags: [], isFiltered })
    return
  }
  const { client, address } = owner
  const { device } = client
  if (contains(network, address)) {
    // A MAC address would win against the new client.
    if (device.addresses.length === 1 || !device.addresses.every(parseIpNetwork)) return
    client.device = { ...device, addresses: device.addresses.filter(other => other !== address) }
  }
  const name = client.name === '' ? network : `${client.name} (${network})`
  clients.push({ ...client, device: { ...device, name, addresses: [network] } })
}

function filterOf(client: AdguardClient, { lists, rules, forAll }: AdguardFilters): Filter {
  if (!client.isFiltered) return { lists: [], rules: forAll }
  const selects = ({ only, except }: AdguardRule['clients'], matches: (value: string) => boolean): boolean =>
    !except.some(matches) && (only.length === 0 || only.some(matches))
  const own = rules.filter(
    ({ clients, tags }) =>
      selects(clients, value => isNamedBy(client, value)) && selects(tags, tag => client.tags.includes(tag)),
  )
  return { lists, rules: [...forAll, ...own.map(({ text }) => text)] }
}
