// The hosts of a zone that show a site, and the records that they get: fixed addresses for secondaries, an HTTPS
// record, and a DNSLink.

import { httpsData } from '../selection/https-record.ts'
import { types } from '../wire/codes.ts'
import { childOf, type Name, nameBytesMax, parentOf } from '../wire/name.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { challengeLabel, challengePlaceholder } from '../zone/acme-challenges.ts'
import { addressData, linkSet } from '../zone/suffix-zone.ts'
import type { ChangeLog, LogContent } from './change-log.ts'
import { addressSets, type GeneratedSet, recordsWith } from './generated-set.ts'
import type { AddressFinder } from './host-addresses.ts'
import { isRemoved, overrideType } from './overrides.ts'
import { relativeName } from './record-sets.ts'
import type { HostAddresses, Surroundings } from './surroundings.ts'

export const linkLabel = '_dnslink'
/** Number of writes above which recomputing the sites' hosts is faster than comparing. */
const comparedMax = 256

export class SiteRecords {
  readonly #log: ChangeLog | LogContent
  readonly #around: Surroundings
  readonly #addresses: AddressFinder
  readonly #isSigned: boolean

  constructor(log: LogContent, around: Surroundings, addresses: AddressFinder, isSigned: boolean) {
    this.#log = log
    this.#around = around
    this.#addresses = addresses
    this.#isSigned = isSigned
  }

  /** Returns the hosts that serve a site, directly or through a CNAME. */
  findHosts(): Map<Name, string> {
    const { apex, names } = this.#log
    const sites = new Map<Name, string>()
    const candidates = new Set([
      '@',
      ...(apex.length + 4 <= nameBytesMax ? ['www'] : []),
      ...names.marked('SITE'),
      ...(this.#around.interim ?? []).map(([name]) => name),
    ])
    for (const name of candidates) {
      const site = this.#siteOf(name)
      if (site === undefined) continue
      sites.set(absoluteName(name, apex), site)
      for (const alias of names.marked(`to ${name}`)) candidates.add(alias)
    }
    return sites
  }

  /** Relies on every alias in a chain to a site serving that site too: a name without one affects no other. */
  hasHostsOf(earlier: SiteRecords): boolean {
    const log = this.#log
    if (log.settings !== earlier.#log.settings || this.#isSigned !== earlier.#isSigned) return false
    if (!('since' in log && 'since' in earlier.#log)) return false
    const { added, forgotten } = log.since(earlier.#log)
    const changes = [...added, ...forgotten]
    if (added.some(({ isComplete }) => isComplete)) return false
    if (changes.reduce((sum, { writes }) => sum + writes.length, 0) > comparedMax) return false
    const names = new Set(['@', 'www', ...changes.flatMap(({ writes }) => writes.map(({ name }) => name))])
    return [...names].every(name => this.#roleOf(name) === earlier.#roleOf(name))
  }

  /** Returns the names that exist because of a host of a site, even if the log lacks them. */
  ownersFor(owner: Name): Name[] {
    const name = relativeName(owner, this.#log.apex)
    const owners = name === 'www' ? [owner] : []
    if (isRemoved(this.#log, name, 'TXT')) return owners
    if (this.linkOf(owner) !== undefined) owners.push(childOf(linkLabel, owner))
    if (owner.startsWith('\x01*') && this.#hasChallenge(parentOf(owner)))
      owners.push(childOf(challengeLabel, parentOf(owner)))
    return owners
  }

  setsOfHost(name: string, owner: Name, { site, family }: HostAddresses & { kind: 'site' }): GeneratedSet[] {
    const { edges, addressTtlS, alpn, sites } = this.#around
    const wanted = [...(family === 6 ? [] : [types.A]), ...(family === 4 ? [] : [types.AAAA])]
    const addresses = wanted.flatMap(type => recordsWith(owner, type, addressTtlS, addressData(edges, type)))
    const sets = addressSets(addresses, { source: 'site', host: name, isDisplaced: false })
    // A browser that has seen an HTTPS record insists on TLS, and a wildcard certificate covers one label only.
    if (sites[site] === '' || name.startsWith('*')) return sets
    const ports = edges.map(({ httpsPort }) => ({ httpsPort }))
    const records = recordsWith(owner, types.HTTPS, addressTtlS, httpsData(ports, alpn))
    const isDisplaced = this.#log.entriesOf(name, 'HTTPS').length > 0
    return [...sets, { source: 'site', type: 'HTTPS', host: name, records, isDisplaced }]
  }

  /** Returns the TXT set that a name has for the host beside or above it. */
  textAt(name: string, owner: Name): GeneratedSet[] {
    const { apex, names } = this.#log
    const label = name.split('.', 1)[0]
    if (label !== linkLabel && label !== challengeLabel) return []
    const parent = parentOf(owner)
    const own = names.setsAt(name).filter(({ type }) => type !== overrideType)
    if (label === challengeLabel) {
      if (!this.#hasChallenge(parent)) return []
      const records = recordsWith(owner, types.TXT, 1, [challengePlaceholder])
      const isDisplaced = own.some(({ type }) => type === 'TXT' || type === 'CNAME')
      return [
        {
          source: 'challenge',
          type: 'TXT',
          host: relativeName(childOf('*', parent), apex),
          records,
          isDisplaced,
        },
      ]
    }
    const content = this.linkOf(parent)
    if (content === undefined) return []
    const { addressTtlS } = this.#around
    const records = recordsWith(owner, types.TXT, addressTtlS, linkSet(content, addressTtlS).data)
    return [
      { source: 'link', type: 'TXT', host: relativeName(parent, apex), records, isDisplaced: own.length > 0 },
    ]
  }

  #siteOf(name: string): string | undefined {
    const addresses = this.#addresses.find(name)
    return addresses?.kind === 'site' ? addresses.site : undefined
  }

  #roleOf(name: string): string | undefined {
    const addresses = this.#addresses.find(name)
    if (addresses?.kind !== 'site') return undefined
    const sets = ['SITE', 'ALIAS', 'CNAME', overrideType].map(type => this.#log.entriesOf(name, type))
    return JSON.stringify([addresses, this.#addresses.own(name)?.kind, sets.flat().map(({ data }) => data)])
  }

  /** Returns the CID that the DNSLink record of a host names, if it has one. */
  linkOf(owner: Name): string | undefined {
    const name = relativeName(owner, this.#log.apex)
    if (name.startsWith('*') || owner.length + linkLabel.length >= nameBytesMax) return undefined
    const addresses = this.#addresses.own(name)
    if (addresses?.kind !== 'site' || this.#around.unlinked?.includes(addresses.site)) return undefined
    return this.#around.sites[addresses.site] || undefined
  }

  /** Resolvers may use a cached NSEC record to deny a name (RFC 8198), so the name of a challenge must always exist. */
  #hasChallenge(parent: Name): boolean {
    if (!this.#isSigned || parent.length + challengeLabel.length >= nameBytesMax) return false
    return this.#siteOf(relativeName(childOf('*', parent), this.#log.apex)) !== undefined
  }
}
