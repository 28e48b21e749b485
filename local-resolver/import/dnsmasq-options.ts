// Converts the options of dnsmasq, which is the DNS and DHCP server inside Pi-hole. Pi-hole's own settings are
// translated into these options too, as Pi-hole does.

import { isIpAddress, parseIpNetwork } from '../../base/ip-address.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { routerDomains } from '../recursive/local-domains.ts'
import { type Conversion, deviceAddressIn } from './conversion.ts'
import { allNames } from './imported-forwarders.ts'
import { dhcpServer, invalidEntry, type Problem } from './omissions.ts'
import { hostNameIn } from './resolver-syntax.ts'

/** Options for the process, its sockets, cache and log, and protections that the resolver always has. */
const ignored = new RegExp(
  '^(log-.*|cache-.*|dhcp-.*|ra-.*|enable-ra|quiet-.*|bind-.*|.*-ttl|dnssec.*|proxy-dnssec|trust-anchor|interface|' +
    'except-interface|no-dhcp-interface|listen-address|local-service|port|user|group|no-resolv|no-poll|no-hosts|' +
    'no-negcache|localise-queries|domain-needed|bogus-priv|edns-packet-max|dns-forward-max|use-stale-cache|' +
    'all-servers|strict-order|stop-dns-rebind|rebind-localhost-ok|clear-on-reload|fast-dns-retry|m(in|ax)-port)$',
)
const includes = /^(addn-hosts|hostsdir|conf-file|conf-dir|servers-file|resolv-file|dhcp-hostsfile)$/
const ownIncludes = /^\/etc\/(pihole\/((local|custom|gravity|black)\.list|hosts)|dnsmasq\.d)\/?$/
/** Domains that Pi-hole keeps local by default, and that need no rule here. */
const reserved = new Set([
  ...['use-application-dns.net', 'test', 'localhost', 'invalid', 'bind', 'onion', 'local'],
  ...routerDomains.map(domain => nameText(domain).slice(0, -1)),
])

const allAnswered: Problem = {
  what: 'This option answered or blocked all names. The resolver now looks them up.',
  hint: 'Block all names with the rule /./, and add exceptions such as @@||school.example^.',
  isImportant: true,
}

interface Host {
  readonly place: string
  readonly name: string
  readonly addresses: readonly string[]
}

export class DnsmasqOptions {
  readonly #conversion: Conversion
  readonly #hosts: Host[] = []
  readonly #staticLeases: Host[] = []
  readonly #leases: Host[] = []
  readonly #domainAddresses: Host[] = []
  readonly #rules: string[] = []
  /** Domains that are never forwarded. */
  readonly #localDomains = new Set<string>()
  #domain: string | undefined
  #expandsHosts = false
  #dhcpPlace: string | undefined

  constructor(conversion: Conversion) {
    this.#conversion = conversion
  }

  /** Reads the files of `dnsmasq.d`, except the backups that dnsmasq skips. */
  addFolder(files: ReadonlyMap<string, string>): void {
    for (const [name, text] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (!name.startsWith('dnsmasq.d/') || /[~#]$|\.dpkg-\w+$/.test(name)) continue
      for (const [i, line] of text.split('\n').entries()) this.add(`${name}:${i + 1}`, line)
    }
  }

  add(place: string, line: string): void {
    const bare = line.replace(/("[^"]*")|(?:^|\s)#.*/g, '$1').trim()
    const [, option, value = ''] = /^([^=\s]+)\s*(?:=\s*(.*))?/.exec(bare) ?? []
    if (option === undefined) return
    const fields = value
      .split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/)
      .map(one => one.trim().replace(/^"(.*)"$/, '$1'))
    if (this.#addNames(place, option, fields) || this.#addRecord(place, option, fields)) return
    if (option === 'dhcp-range') this.#dhcpPlace ??= place
    else if (includes.test(option)) {
      const what = 'The option names a file that is not part of the export.'
      const hint = 'Copy the file, and name it in `hosts` or `block`, or add its entries on the page.'
      if (!ownIncludes.test(fields[0]!)) this.#conversion.omit(place, { what, hint }, bare)
    } else if (!ignored.test(option)) {
      const what = 'The resolver has no counterpart to this option of dnsmasq.'
      const hint = 'Look it up in the manual of dnsmasq, and check whether you need it.'
      this.#conversion.omit(place, { what, hint }, option)
    }
  }

  /** Reads a hosts file. With `isOfSystem`, the lines that the machine has for itself are left out. */
  addHosts(place: string, lines: readonly string[], isOfSystem = false): void {
    for (const line of lines) {
      const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
      if (address === '' || (isOfSystem && /^(127\.|::1$|f[ef]0\d::|255\.)/i.test(address))) continue
      if (names.length === 0) this.#conversion.omit(place, invalidEntry, address)
      for (const name of names) this.#hosts.push({ place, name, addresses: [address] })
    }
  }

  /** Reads `dhcp.leases`, which only helps to name clients, because its addresses will change. */
  addLeases(text: string): void {
    for (const line of text.split('\n')) {
      const [, hardware = '', address = '', name = '*'] = line.trim().split(/\s+/)
      const addresses = [hardware, address].flatMap(one => deviceAddressIn(one) ?? [])
      if (name !== '*') this.#leases.push({ place: 'dhcp.leases', name, addresses: addresses.slice(0, 1) })
    }
  }

  nameOf(address: string | undefined): string | undefined {
    return this.#devices().find(({ addresses }) => addresses.some(one => one === address))?.name
  }

  addressesOf(host: string): string[] {
    const isNamed = ({ name }: Host): boolean =>
      [name, `${name}.${this.#domain}`].some(one => one.toLowerCase() === host.toLowerCase())
    const addresses = this.#devices().flatMap(device => (isNamed(device) ? device.addresses : []))
    return [...new Set(addresses.flatMap(address => deviceAddressIn(address) ?? []))]
  }

  addRule(rule: string): void {
    this.#rules.push(rule)
  }

  /** Returns the rules that apply to all clients, whatever their groups. */
  rules(): string[] {
    const forwarded = this.#conversion.forwarders.domains
    const missing = [...this.#localDomains.difference(reserved)].flatMap(domain => {
      if (forwarded.includes(domain)) return []
      const below = forwarded.filter(other => other.endsWith(`.${domain}`))
      return `||${domain}^$dnsrewrite=NXDOMAIN${below.length > 0 ? `,denyallow=${below.join('|')}` : ''}`
    })
    return [...this.#rules, ...missing]
  }

  /** Adds the names of devices, which depend on options that may come later. */
  finish(): void {
    const addNames = ({ place, name, addresses }: Host, hasDomain: boolean): void => {
      const names =
        hasDomain && this.#domain && !name.includes('.') ? [`${name}.${this.#domain}`, name] : [name]
      for (const address of addresses)
        for (const one of names) this.#conversion.addAddress(place, one, address)
    }
    for (const host of this.#hosts) addNames(host, this.#expandsHosts)
    if (this.#dhcpPlace !== undefined) {
      this.#conversion.omit(this.#dhcpPlace, dhcpServer)
      for (const lease of this.#staticLeases)
        addNames({ ...lease, addresses: lease.addresses.filter(isIpAddress) }, true)
    }
    // These come last, because a reverse look-up returns the first name of an address.
    for (const domain of this.#domainAddresses) addNames(domain, false)
  }

  #devices(): Host[] {
    return [...this.#staticLeases, ...this.#hosts, ...this.#leases]
  }

  /** Returns whether `option` is one of those for domains and devices. */
  #addNames(place: string, option: string, fields: readonly string[]): boolean {
    const [first = '', second = ''] = fields
    const [, within, target = first] = /^\/(.*)\/([^/]*)$/.exec(first) ?? []
    const domains = within?.split('/').map(domain => (domain === '#' ? allNames : domain)) ?? [allNames]
    const { forwarders, settings } = this.#conversion
    switch (option) {
      case 'server':
      case 'local':
        if (target !== '') forwarders.add(place, target.replace(/@.*/, ''), domains)
        // An empty domain stands for the names without a dot.
        else
          for (const domain of within ? domains.filter(Boolean) : [])
            this.#addDomainAddress(place, domain, '')
        return true
      case 'rev-server': {
        const zones = reverseZones(first)
        if (zones === undefined) this.#conversion.omit(place, invalidEntry, first)
        else if (second !== '') forwarders.add(place, second, zones)
        return true
      }
      case 'address':
        for (const domain of domains) this.#addDomainAddress(place, domain, target)
        return true
      case 'rebind-domain-ok': {
        const names = first.split('/').flatMap(domain => hostNameIn(domain) ?? [])
        settings.privateDomain = [...(settings.privateDomain ?? []), ...names]
        return true
      }
      case 'domain':
        if (second === '') this.#domain = hostNameIn(first)
        else this.#domain ??= hostNameIn(first)
        return true
      case 'expand-hosts':
        this.#expandsHosts = true
        return true
      case 'dhcp-host': {
        const addresses = fields.flatMap(field => deviceAddressIn(field.replace(/^\[(.*)\]$/, '$1')) ?? [])
        const name = fields.find(
          field => /^[\w.-]+$/.test(field) && !deviceAddressIn(field) && !isLeaseTime(field),
        )
        if (name !== undefined) this.#staticLeases.push({ place, name, addresses })
        return true
      }
      default:
        return false
    }
  }

  /** `address=/example.org/…` answers for the domain and all names below it. */
  #addDomainAddress(place: string, domain: string, address: string): void {
    const name = hostNameIn(domain.replace(/^\./, ''))
    if (name === undefined) {
      const isForAll = domain === allNames
      this.#conversion.omit(
        place,
        isForAll ? allAnswered : invalidEntry,
        `/${isForAll ? '#' : domain}/${address}`,
      )
    } else if (address === '') this.#localDomains.add(name)
    else if (/^(#|[0.:]+)$/.test(address)) {
      const rule = `||${name}^$important`
      if (this.#conversion.acceptsRule(place, rule, domain)) this.addRule(rule)
    } else {
      const names = name.startsWith('*') ? [name] : [name, `*.${name}`]
      for (const one of names) this.#domainAddresses.push({ place, name: one, addresses: [address] })
    }
  }

  /** Returns whether `option` is one of those for single records. */
  #addRecord(place: string, option: string, fields: readonly string[]): boolean {
    const [name = '', ...data] = fields
    const add = (type: string, text: string, owner = name): void =>
      this.#conversion.addRecord(place, owner, type, text)
    // A number at the end of these options is a TTL.
    const names = fields.filter(field => field !== '' && !/^\d+$/.test(field) && !isIpAddress(field))
    const [target = '', ...numbers] = data
    switch (option) {
      case 'cname':
        if (names.length < 2) this.#conversion.omit(place, invalidEntry, fields.join())
        for (const alias of names.slice(0, -1)) add('CNAME', hostNameIn(names.at(-1)!) ?? '', alias)
        return true
      case 'host-record':
        for (const host of names)
          for (const address of fields.filter(isIpAddress)) this.#conversion.addAddress(place, host, address)
        return true
      case 'txt-record':
        add('TXT', data.map(text => JSON.stringify(text)).join(' ') || '""')
        return true
      case 'ptr-record':
        add('PTR', target)
        return true
      case 'mx-host':
        add('MX', `${numbers[0] ?? 1} ${target}`)
        return true
      case 'srv-host':
        add('SRV', `${numbers[1] ?? 0} ${numbers[2] ?? 0} ${numbers[0] ?? 1} ${target || '.'}`)
        return true
      default:
        return false
    }
  }
}

function isLeaseTime(field: string): boolean {
  return /^(\d+[smhdw]?|infinite|ignore)$/.test(field)
}

/** Returns the reverse zones of a network. Each label stands for a whole octet, or for a hex digit in IPv6. */
function reverseZones(text: string): string[] | undefined {
  const network = parseIpNetwork(text)
  if (network === undefined || network.bits === 0) return undefined
  const { octets, bits } = network
  const isIpv4 = octets.length === 4
  const [labelBits, radix, root] = isIpv4 ? [8, 10, 'in-addr.arpa'] : [4, 16, 'ip6.arpa']
  const values = isIpv4 ? [...octets] : [...octets].flatMap(octet => [octet >> 4, octet & 15])
  const fixed = values.slice(0, Math.ceil(bits / labelBits))
  const count = 2 ** (fixed.length * labelBits - bits)
  const first = fixed.pop()! & -count
  return Array.from({ length: count }, (_, i) =>
    [first + i, ...fixed.toReversed()]
      .map(value => value.toString(radix))
      .concat(root)
      .join('.'),
  )
}
