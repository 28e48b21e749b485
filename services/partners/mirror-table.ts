// The zones, hosts and sites that an edge serves for partners, in the form that DNS and HTTP read.
//
// A mirrored site gets a label that no registered name can have, so it shares no rules, secrets or data with one.

import { type PackedRules, packRules, packSiteRule } from '../../edge/rules/packed-rules.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { ZoneCopy } from './api.ts'

export interface MirroredSite {
  readonly name: string
  readonly root: string
  readonly rules: readonly SiteRule[]
}

/** What an edge has of one owner. */
interface Mirror {
  zones(): readonly Zone[]
  served(): readonly MirroredSite[]
  readonly copies: {
    readonly zones: ReadonlyMap<string, { readonly copy: ZoneCopy }>
    readonly roots: readonly string[]
    hostsOf(site: string): readonly string[]
  }
}

export interface ServedCopy extends Omit<MirroredSite, 'name'> {
  readonly hosts: readonly string[]
}

const separator = '~'
const packed = new WeakMap<ServedCopy, PackedRules>()

export class MirrorTable {
  /** By label. */
  sites: ReadonlyMap<string, ServedCopy> = new Map()
  /** By domain, the labels of its hosts. */
  domains: ReadonlyMap<string, ReadonlyMap<string, string>> = new Map()
  /** The versions that the store must keep. */
  roots: readonly string[] = []
  #zones: readonly Zone[] = []
  #labels: ReadonlyMap<string, string> = new Map()
  #summary = ''
  readonly #onSites: ((labels: readonly string[]) => void)[] = []
  readonly #onRoots: (() => void)[] = []

  static isMirrored(label: string): boolean {
    return label.includes(separator)
  }

  static partnershipOf(label: string): string {
    return label.slice(label.indexOf(separator) + 1)
  }

  /** Returns the same array until a zone changes. */
  readonly zones = (): readonly Zone[] => this.#zones

  labelOf(host: string): string | undefined {
    return this.#labels.get(host)
  }

  rulesOf(label: string): PackedRules | undefined {
    const site = this.sites.get(label)
    if (site === undefined || site.rules.length === 0) return undefined
    return packed.getOrInsertComputed(site, () =>
      packRules(site.rules.map((rule, i) => packSiteRule(`${i}`, rule))),
    )
  }

  /** Calls `action` when `sites` or `domains` have changed, with the present and the former labels. */
  onSites(action: (labels: readonly string[]) => void): void {
    this.#onSites.push(action)
  }

  onRoots(action: () => void): void {
    this.#onRoots.push(action)
  }

  #setRoots(roots: readonly string[]): void {
    if (`${roots}` === `${this.roots}`) return
    this.roots = roots
    for (const action of this.#onRoots) action()
  }

  update(mirrors: ReadonlyMap<string, Mirror>): void {
    const zones = [...mirrors.values()].flatMap(mirror => mirror.zones())
    if (zones.length !== this.#zones.length || zones.some((zone, i) => zone !== this.#zones[i]))
      this.#zones = zones
    const sites = new Map<string, ServedCopy>()
    const domains = new Map<string, Map<string, string>>()
    for (const [id, mirror] of mirrors) {
      for (const { name, ...site } of mirror.served())
        sites.set(name + separator + id, { ...site, hosts: mirror.copies.hostsOf(name) })
      for (const [domain, { copy }] of mirror.copies.zones) {
        const served = copy.sites.filter(({ name }) => sites.has(name + separator + id))
        const labels = served.flatMap(({ name, hosts }) =>
          hosts.map(host => [host, name + separator + id] as const),
        )
        domains.set(domain, new Map(labels))
      }
    }
    const summary = JSON.stringify([
      [...sites],
      [...domains].map(([domain, labels]) => [domain, [...labels]]),
    ])
    if (summary !== this.#summary) {
      const labels = [...new Set([...this.sites.keys(), ...sites.keys()])]
      this.#summary = summary
      this.sites = sites
      this.domains = domains
      this.#labels = new Map([...domains.values()].flatMap(own => [...own]))
      for (const action of this.#onSites) action(labels)
    }
    this.#setRoots([...mirrors.values()].flatMap(({ copies }) => copies.roots))
  }
}
