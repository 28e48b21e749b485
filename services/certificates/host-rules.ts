// Decides which hosts get a certificate of a public authority, and which edges may have its key.
//
// Hosts are in lower case, without a final dot. A wildcard such as `*.ipfs.<suffix>` counts as a host.

import { boundedCache } from '../../base/cache-bound.ts'
import { parentHost, wildcardFor } from '../../base/text/wildcard-names.ts'
import { weeklyCertificatesMax } from '../../config/certificate-settings.ts'
import { createEdgeAuthorization, type EdgeAddress } from '../../resolver/zone/admitted-edges.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { Domains } from '../domains/domains.ts'
import type { CidSubdomains } from '../publish/roots-with-subdomain.ts'
import { labelBelow } from './edge-authorization.ts'

export interface HostRulesOptions {
  readonly suffix: string
  /** Whether only invited edges take part in the network. */
  readonly isPrivate: boolean
  readonly usesWildcards: boolean
  /** Returns the addresses of the edges that have a tunnel to a host. */
  readonly carriersOf?: (host: string) => readonly string[]
  readonly hasContent: (label: string) => boolean
  readonly domains: Pick<Domains, 'labelOf' | 'announces' | 'showsSite' | 'hostsBelow'>
  readonly subdomains: Pick<CidSubdomains, 'isPreviewHost'> | undefined
  /** Returns the zones that DNS answers from. */
  readonly zones: () => readonly Zone[]
  /** Returns the keys of the edges that the site of a host trusts; undefined if any edge may have its TLS key. */
  readonly trustedKeysOf?: ((host: string) => ReadonlySet<string> | undefined) | undefined
}

/** Longer than an order, which goes on after the command has been interrupted. */
const expectedMs = 180_000
const expectedMax = 10_000

export class HostRules {
  readonly #expected = boundedCache<string, (edge: EdgeAddress) => boolean>(expectedMax, { ttl: expectedMs })
  readonly #options: HostRulesOptions
  readonly #isNamedInDns: (host: string, edge: EdgeAddress) => boolean

  constructor(options: HostRulesOptions) {
    this.#options = options
    const isInZone = createEdgeAuthorization(options.zones, host => this.#isOfSuffix(host))
    this.#isNamedInDns = (host, edge) =>
      isInZone(host, edge) && (options.trustedKeysOf?.(host)?.has(edge.peerKey ?? '') ?? true)
  }

  /** Allows a certificate for a host that is about to show a site, for a few minutes. */
  expect(host: string, admits: (edge: EdgeAddress) => boolean): void {
    this.#expected.set(host, admits)
  }

  /** Whether the host gets a certificate although DNS still names another server. */
  isExpected(host: string): boolean {
    return this.#expected.has(host) && !this.#options.domains.showsSite(host)
  }

  isOrderable(host: string): boolean {
    return this.#options.usesWildcards || !host.startsWith('*.')
  }

  /** Whether the host gets a certificate. Clients choose the host, so this is cheap. */
  hasCertificate(host: string): boolean {
    if (!this.isOrderable(host)) return false
    if (this.isExpected(host) || this.#isOfSuffix(host) || this.#carriersOf(host).length > 0) return true
    const label = this.#siteOf(host)
    return label !== undefined && this.#options.hasContent(label)
  }

  /** Returns the certificates to order ahead for the hosts. Half of each weekly limit is left to visitors. */
  certificatesFor(hosts: readonly string[]): string[] {
    const names = hosts.flatMap(host => [wildcardFor(host), host].find(one => this.hasCertificate(one)) ?? [])
    const byDepth = [...new Set(names)].sort((a, b) => a.split('.').length - b.split('.').length)
    const groups = Map.groupBy(byDepth, registeredDomainOf).values()
    return [...groups].flatMap(group => group.slice(0, weeklyCertificatesMax / 2))
  }

  /** Whether `edge` may order the certificate, answer its challenges and get its key. */
  admits(host: string, edge: EdgeAddress): boolean {
    const carriers = this.#carriersOf(host)
    if (carriers.length > 0) return carriers.includes(edge.address)
    if (!this.hasCertificate(host)) return false
    if (this.isExpected(host)) return this.#expected.get(host)?.(edge) === true
    if (!this.#isNamedInDns(host, edge)) return false
    if (!host.startsWith('*.') || this.#options.isPrivate) return true
    return this.#hostsAt(parentHost(host)).every(
      other => !this.hasCertificate(other) || this.#isNamedInDns(other, edge),
    )
  }

  #carriersOf(host: string): readonly string[] {
    const { suffix, carriersOf } = this.#options
    return (suffix.includes('.') && carriersOf?.(host)) || []
  }

  #isOfSuffix(host: string): boolean {
    const { suffix, isPrivate, subdomains, hasContent } = this.#options
    // A suffix of one label does not exist in the public DNS.
    if (!suffix.includes('.')) return false
    const label = labelBelow(suffix, host)
    // Any site may restrict its edges later, and a key cannot be taken back from another operator.
    if (label === '*') return isPrivate
    if (label !== undefined) return hasContent(label)
    if (host === suffix) return true
    return subdomains !== undefined && (host === `*.ipfs.${suffix}` || subdomains.isPreviewHost(host))
  }

  /** Returns the site of a host that the zone of its domain names. Other hosts are unlimited, so they get none. */
  #siteOf(host: string): string | undefined {
    const { labelOf, announces } = this.#options.domains
    return announces(host) ? labelOf(host) : undefined
  }

  /**
   * Returns the hosts that an edge with the wildcard below `parent` could impersonate. They include `parent`, which has
   * the same challenge record.
   */
  #hostsAt(parent: string): readonly string[] {
    return [parent, ...this.#options.domains.hostsBelow(parent)]
  }
}

/**
 * Estimates the domain by which authorities count, such as `example.com` or `example.co.uk`. If it is too short, more
 * hosts merely wait for their first visitor.
 */
function registeredDomainOf(host: string): string {
  const labelCount = /\.[a-z]{2,3}\.[a-z]{2}$/.test(host) ? 3 : 2
  return host.split('.').slice(-labelCount).join('.')
}
