// Reads the lines of the setting `forward`, also in the notations of unbound, dnsmasq, Pi-hole, AdGuard Home and
// Blocky, and DNS stamps (draft-denis-dns-stamps).
//
// A port follows a colon, an @ or a #. Any other text after a # is the name in the certificate.

import { Fault } from '../../base/fault.ts'
import { isPrivateAddress, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import { foldCase, type Name, parseName, rootName } from '../../resolver/wire/name.ts'

/** `forwarders` answer for `domain` and all names below. */
export interface ForwardRule {
  readonly domain: Name
  readonly forwarders: readonly string[]
}

export const standardPorts = { udp: 53, tcp: 53, tls: 853, https: 443 } as const

export interface ForwarderServer {
  readonly kind: keyof typeof standardPorts
  /** Text for messages that anybody may read: without the parts that could be the key of an account. */
  readonly label: string
  /** IP address or host name. */
  readonly address: string
  readonly port: number
  /** Name that the certificate must match. */
  readonly host: string
  readonly path: string
}

export type ForwarderTarget =
  ForwarderServer | { readonly kind: 'file'; readonly label: string; readonly file: string }

const kinds: Readonly<Record<string, ForwarderServer['kind']>> = {
  udp: 'udp',
  'tcp+udp': 'udp',
  tcp: 'tcp',
  tls: 'tls',
  'tcp-tls': 'tls',
  https: 'https',
}
const serverPattern =
  /^(?:(udp|tcp\+udp|tcp|tls|tcp-tls|https):(?:\/\/)?)?([^/#]+)(\/[^#]*)?(?:#([\w.-]+))?$/i
/** Any other single word is more likely a mistake than a host. */
const hostPattern = /^(localhost|(?=.*[a-z])(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})+)$/
const standardPath = '/dns-query'
/** Paths and labels that public providers give to everybody. Any other one could be the key of an account. */
const usualPath = /^(\/|\/dns-query|\/doh\/(adult|family|security)-filter\/?)?$/
const usualLabels = [
  /^(dns\d{0,2}|doh|dot|one|1dot1dot1dot1|anycast|freedns|mozilla|p[0-3])$/,
  /^(family|familyshield|kids|child|child-noads|security|protective|(adult|family|security)-filter-dns)$/,
  /^(adblock|noads|base|extended|all|unfiltered|sandbox)$/,
]

/** Returns the network that a line such as `192.168.1.0/24=192.168.1.1` has in place of a domain. */
export function networkInPlaceOfDomain(line: string): string | undefined {
  return /^\s*((?:[\d.]+|[\da-f]*:[\da-f:]*)\/[\d.]+)\s*=/i.exec(line)?.[1]
}

/** Skips lines for a network, which a stored file may have. Faults: input/invalid, name/invalid. */
export function forwardRules(lines: readonly string[]): ForwardRule[] {
  const rules = new Map<Name, readonly string[]>()
  for (const line of lines) {
    if (networkInPlaceOfDomain(line) !== undefined) continue
    const { domains, forwarders } = splitLine(line.trim())
    for (const text of forwarders) parseForwarder(text)
    for (const domain of domains.map(text => foldCase(parseName(text))))
      rules.set(domain, [...new Set([...(rules.get(domain) ?? []), ...forwarders])])
  }
  return [...rules].map(([domain, forwarders]) => ({ domain, forwarders }))
}

export function forwardersForAll(rules: readonly ForwardRule[]): readonly string[] {
  return rules.find(({ domain }) => domain === rootName)?.forwarders ?? []
}

/** The resolver may read files that the users of its page may not. Faults: input/invalid, name/invalid. */
export function requireNoNewFile(lines: readonly string[], before: readonly string[]): void {
  const filesOf = (all: readonly string[]): string[] =>
    forwardRules(all)
      .flatMap(({ forwarders }) => forwarders)
      .filter(text => parseForwarder(text).kind === 'file')
  const known = filesOf(before)
  const added = filesOf(lines).find(file => !known.includes(file))
  if (added !== undefined) throw invalid(added, 'only the configuration file can name a file')
}

function splitLine(line: string): { domains: string[]; forwarders: string[] } {
  const [, domainList, servers] = /^\[\/(.*?)\/\]\s*(.*)$/.exec(line) ?? dnsmasqParts(line) ?? []
  if (domainList === undefined) {
    // Classless reverse zones have a slash in their names (RFC 2317).
    const [, domain = '.', list = line] = /^([^=/:]+|\d[\d./-]*\.in-addr\.arpa\.?\s*)=(.+)$/i.exec(line) ?? []
    return { domains: [domain.trim()], forwarders: list.split(',').map(text => text.trim()) }
  }
  const domains = domainList.split('/').map(text => (text === '#' ? '.' : text))
  if (servers === '') throw invalid(line, 'it names no server; write DOMAIN=ADDRESS')
  if (servers === '#') throw invalid(line, 'write DOMAIN=ADDRESS with the usual forwarder in place of #')
  if (domains.includes('')) throw invalid(line, `it names no domain; write one, as in lan=${servers}`)
  if (domainList.includes('*'))
    throw invalid(line, `a domain includes the names below it; write ${line.replaceAll(/\*\.?/g, '')}`)
  return { domains, forwarders: servers!.split(/[\s,]+/) }
}

/** The end of `/lan/192.168.1.1` tells it from the path of a file. */
function dnsmasqParts(line: string): readonly string[] | undefined {
  const parts = /^(?:server=)?\/(.*)\/([^/]*)$/.exec(line)
  if (parts === null) return undefined
  const server = parts[2]!.replace(/[#@,].*/, '')
  return server === '' || isAddress(splitPort(server).address) ? parts : undefined
}

/** Reads one forwarder of a rule. Throws Fault `input/invalid`. */
export function parseForwarder(text: string): ForwarderTarget {
  if (/^(file:\/\/)?\//.test(text)) {
    const file = text.replace(/^file:\/\//, '')
    return { kind: 'file', label: file, file }
  }
  if (/^sdns:\/\//i.test(text)) return parseForwarder(urlOfStamp(text))
  const [, quicHost] = /^quic:(?:\/\/)?(.+?)(?::\d+)?$/i.exec(text) ?? []
  if (quicHost !== undefined) throw invalid(text, `DNS over QUIC is not supported; write tls://${quicHost}`)
  if (/^h3:\/\//i.test(text)) throw invalid(text, `HTTP/3 is not supported; write https${text.slice(2)}`)
  const server = serverIn(text)
  if (server === undefined) throw invalid(text, 'must be the address of a resolver')
  return server
}

function serverIn(text: string): ForwarderServer | undefined {
  // Browsers write the URI template of RFC 8484 §4.1.
  const [, scheme, authority, path = '', fragment = ''] = serverPattern.exec(text.replace('{?dns}', '')) ?? []
  if (authority === undefined) return undefined
  const { address, digits } = splitPort(authority)
  const endsInPort = /^\d+$/.test(fragment)
  const isNetwork = scheme === undefined && /^\/\d+$/.test(path)
  if (isNetwork || (endsInPort && digits !== undefined)) return undefined
  const name = endsInPort || fragment === '' ? undefined : plainHost(fragment)
  const portText = endsInPort ? fragment : digits
  const kind =
    scheme === undefined ? impliedKind(address, portText, name, path) : kinds[scheme.toLowerCase()]!
  const port = portText === undefined ? standardPorts[kind] : Number(portText)
  if (!(isAddress(address) || hostPattern.test(address)) || port === 0 || port > 65_535) return undefined
  const label = [
    `${kind}://${urlHost(hostLabel(address))}`,
    portText === undefined ? '' : `:${port}`,
    usualPath.test(path) ? path : '/…',
    name === undefined ? '' : `#${hostLabel(name)}`,
  ].join('')
  const host = name ?? address
  return { kind, label: label.includes('…') ? label : text, address, port, host, path: path || standardPath }
}

/**
 * unbound writes no scheme. Elsewhere the text after # may be a remark, as in 192.168.1.1#fritz.box, on a line that has
 * always meant plain DNS.
 */
function impliedKind(address: string, port: string | undefined, name: string | undefined, path: string) {
  if (path.length > 1) return 'https'
  if (port !== undefined) return port === '853' ? 'tls' : 'udp'
  return name?.includes('.') && !isLocalAddress(address) ? 'tls' : 'udp'
}

const isLoopback = (address: string): boolean => isAddress(address) && /^(127\.|::1$)/.test(address)

export function isLocalAddress(address: string): boolean {
  return isAddress(address) && (isPrivateAddress(address) || /^fe80:/i.test(address) || isLoopback(address))
}

export function isPublicForwarder(text: string): boolean {
  const target = parseForwarder(text)
  return target.kind !== 'file' && !isLocalAddress(target.address) && !isOnThisMachine(target)
}

/** Returns whether an answer surely comes from the forwarder, and not from somebody on the way to it. */
export function isAuthentic(target: ForwarderTarget): boolean {
  return target.kind === 'tls' || target.kind === 'https' || isOnThisMachine(target)
}

export function isOnThisMachine(target: ForwarderTarget): boolean {
  return target.kind !== 'file' && (target.address === 'localhost' || isLoopback(target.address))
}

function splitPort(authority: string): { address: string; digits: string | undefined } {
  if (isAddress(authority)) return { address: authority, digits: undefined }
  const [, host = '', digits] = /^(.*?)(?:[:@](\d{1,5}))?$/.exec(authority) ?? []
  const address = host.replace(/^\[(.*:.*)\]$/, '$1')
  return { address: isAddress(address) ? address : plainHost(address), digits }
}

const plainHost = (host: string): string => host.toLowerCase().replace(/\.$/, '')

export function urlHost(address: string): string {
  return address.includes(':') ? `[${address}]` : address
}

/** A link-local address may end with its interface. */
export function isAddress(text: string): boolean {
  return (parseIpv4(text) ?? parseIpv6(text.replace(/%[\w.-]+$/, ''))) !== undefined
}

/** Hides all but the provider's domain and some usual words. The key of a NextDNS account has only six characters. */
export function hostLabel(host: string): string {
  if (isAddress(host)) return host
  const isUsual = (label: string): boolean => usualLabels.some(usual => usual.test(label))
  return host
    .split('.')
    .map((label, i, all) => (i >= all.length - 2 || isUsual(label) ? label : '…'))
    .join('.')
}

const stampSchemes: Readonly<Record<number, string>> = { 0: 'udp', 2: 'https', 3: 'tls', 4: 'quic' }
/** Octets of the protocol and of its properties. */
const stampHeadBytes = 9

/** Skips the hashes of certificates, because the certificate is checked like that of any other forwarder. */
function urlOfStamp(stamp: string): string {
  const bytes = Buffer.from(stamp.slice('sdns://'.length), 'base64url')
  const scheme = stampSchemes[bytes[0] ?? -1]
  if (scheme === undefined)
    throw invalid(
      'sdns://…',
      "DNSCrypt and relays are not supported; use the provider's tls:// or https:// address",
    )
  let at = stampHeadBytes
  const next = (length = bytes[at] ?? 0): string => {
    at += 1 + length
    if (at > bytes.length) throw invalid('sdns://…', 'the stamp is incomplete')
    return bytes.toString('utf8', at - length, at)
  }
  const server = next()
  if (scheme === 'udp') return `udp://${server}`
  // The highest bit of a length announces another hash.
  while (bytes[at]! >= 0x80) next(bytes[at]! - 0x80)
  next()
  const { address, digits } = splitPort(server)
  const host = splitPort(next())
  const port = host.digits ?? digits
  const rest = `${port === undefined ? '' : `:${port}`}${scheme === 'https' ? next() : ''}`
  if (address === '' || scheme === 'quic') return `${scheme}://${host.address}${rest}`
  return `${scheme}://${urlHost(address)}${rest}#${host.address}`
}

function invalid(text: string, why: string): Fault {
  return new Fault(
    'input/invalid',
    withoutKeys(`the forwarder "${text.slice(0, 200)}": ${why.slice(0, 300)}`),
    {
      hint:
        'For example 192.168.1.1, 127.0.0.1:5335, tls://dns.quad9.net or https://dns.quad9.net/dns-query, ' +
        'and lan=192.168.1.1 for one domain.',
    },
  )
}
