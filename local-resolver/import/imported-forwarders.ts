// Collects the forwarders of dnsmasq or AdGuard Home, and writes them in our notation.

import { isFault } from '../../base/fault.ts'
import { isIpAddress, isPrivateAddress } from '../../base/ip-address.ts'
import { isThisMachine } from '../../resolver/io/allowed-clients.ts'
import {
  type ForwarderServer,
  hostLabel,
  parseForwarder,
  standardPorts,
  urlHost,
} from '../recursive/parse-forwarders.ts'
import type { Problem } from './omissions.ts'
import { hostNameIn } from './resolver-syntax.ts'

const itself: Problem = {
  what: 'This forwarder is port 53 of this machine, so the resolver would ask itself.',
  hint: 'If you keep that server, move it to another port, and add it to `forward`.',
}
const localProgram: Problem = {
  what: 'This forwarder is carried over, but it is another program, such as unbound, on the old machine.',
  hint: 'Keep it running beside the resolver, or remove it from `forward`: the resolver recurses by itself.',
  isImportant: true,
}
const localServer: Problem = {
  what: 'This forwarder is carried over, but it is a server in your own network.',
  hint: 'Keep it running, and make sure that it passes DNSSEC on and does not forward to the resolver.',
}
const plainFallback: Problem = {
  what: 'A fallback must be encrypted.',
  hint: 'Add the tls:// or https:// address of the provider to `fallback`.',
}
const singleLabels: Problem = {
  what: 'Names without a dot cannot have a forwarder of their own.',
  hint: 'Use such names with your local domain, such as nas.lan.',
}
const invalidDomain: Problem = {
  what: 'The domain of this forwarder is not valid.',
  hint: 'Add it to `forward` as DOMAIN=ADDRESS.',
}
const noneLeft: Problem = {
  code: 'no-forwarder',
  what:
    'No forwarder is left, so queries go to the root servers, unencrypted. Whatever the provider has ' +
    'filtered is not blocked.',
  hint: 'Add a tls:// or https:// address to `forward`.',
  isImportant: true,
}

/** Stands for all names in place of a domain. */
export const allNames = '.'
/** Stands for the forwarders of all names in place of a server, in both programs. */
const usualServers = '#'

type Report = (place: string, problem: Problem, entry?: string) => void

export class ImportedForwarders {
  readonly #omit: Report
  readonly #servers = new Map<string, Set<string>>()
  readonly #fallbacks = new Set<string>()
  /** Place of the forwarders for all names. */
  #place: string | undefined

  constructor(omit: Report) {
    this.#omit = omit
  }

  get domains(): string[] {
    return [...this.#servers.keys()].filter(domain => domain !== allNames)
  }

  add(place: string, text: string, domains: readonly string[] = [allNames]): void {
    const isForAll = domains.includes(allNames)
    if (isForAll) this.#place = place
    const server = text === usualServers && !isForAll ? text : this.#serverIn(place, text, isForAll)
    if (server === undefined) return
    for (const given of domains) {
      const domain = given === allNames ? given : hostNameIn(given.replace(/^\*?\./, ''))
      if (domain === undefined)
        this.#omit(place, given === '' ? singleLabels : invalidDomain, given || undefined)
      else this.#servers.set(domain, (this.#servers.get(domain) ?? new Set<string>()).add(server))
    }
  }

  addFallback(place: string, text: string): void {
    const server = this.#serverIn(place, text, false)
    if (server === undefined) return
    if (/^(tls|https):/.test(server)) this.#fallbacks.add(server)
    else this.#omit(place, plainFallback, withoutAccount(text))
  }

  /** Records that the forwarders for all names are somewhere else than in the export. */
  miss(place: string): void {
    this.#place = place
  }

  finish(): { forward: string[]; fallback: string[] } {
    const usual = [...(this.#servers.get(allNames) ?? [])]
    if (usual.length === 0 && this.#place !== undefined) this.#omit(this.#place, noneLeft)
    const forward = this.domains.flatMap(domain => {
      const own = this.#servers.get(domain)!
      if (!own.has(usualServers)) return `${domain}=${[...own]}`
      // Only an exception from the forwarder of a parent domain needs an entry.
      if (!this.domains.some(parent => domain.endsWith(`.${parent}`))) return []
      if (usual.length > 0) return `${domain}=${usual}`
      const what = 'A domain cannot be exempt from the forwarder of its parent domain.'
      this.#omit('forwarders', { what, hint: 'Give it a forwarder in `forward`.' }, domain)
      return []
    })
    return { forward: [...usual, ...forward], fallback: [...this.#fallbacks] }
  }

  #serverIn(place: string, text: string, isForAll: boolean): string | undefined {
    // Servers of HTTP/3 also speak HTTP/2.
    const server = parsed(text.replace(/^h3:/, 'https:'))
    if ('what' in server) {
      this.#omit(place, server, withoutAccount(text))
      return undefined
    }
    const { address, port, label } = server
    // This includes systemd-resolved at 127.0.0.53, which asks the resolver once that is installed.
    const isHere = isIpAddress(address) && isThisMachine(address)
    if (port === standardPorts.udp && (isHere || ['localhost', '0.0.0.0', '::'].includes(address))) {
      this.#omit(place, itself, label)
      return undefined
    }
    if (/^(localhost|127\.[\d.]+|::1)$/.test(address)) this.#omit(place, localProgram, label)
    else if (isForAll && isIpAddress(address) && isPrivateAddress(address))
      this.#omit(place, localServer, label)
    return ownNotation(server)
  }
}

function parsed(text: string): ForwarderServer | Problem {
  const invalid = {
    what: 'The resolver cannot use this forwarder.',
    hint: 'Add it to `forward` by its IP address or its full host name.',
  }
  try {
    const server = parseForwarder(text)
    return server.kind === 'file' || /[\s,]/.test(server.path) || text.length > 1000 ? invalid : server
  } catch (error) {
    if (!isFault(error)) throw error
    if (!/^(quic|sdns):/.test(text)) return invalid
    return {
      what: 'The resolver cannot forward over QUIC or DNSCrypt.',
      hint: 'Add the tls:// or https:// address of the same provider to `forward`.',
    }
  }
}

function ownNotation({ kind, address, port, host, path }: ForwarderServer): string {
  const hasPort = port !== standardPorts[kind]
  const authority = hasPort ? `${urlHost(address)}:${port}` : urlHost(address)
  // Without a scheme, the port of DNS over TLS would mean TLS.
  if (kind === 'udp' && port !== standardPorts.tls) return hasPort ? authority : address
  return `${kind}://${authority}${kind === 'https' ? path : ''}${host === address ? '' : `#${host}`}`
}

/** Hides the parts of a forwarder that may be the key of an account, also of one that the resolver cannot use. */
export function withoutAccount(text: string): string {
  if (text.startsWith('sdns://')) return `${text.slice(0, 11)}…`
  return text
    .replace(/(:\/\/|#)(?:[^/]*@)?([\w.-]+)/g, (_, start: string, host: string) => start + hostLabel(host))
    .replace(/(?<=:\/\/[^/]+\/)(?!dns-query(#|$))[^#]+/, '…')
}
