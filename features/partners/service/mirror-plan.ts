// Decides what a partner should hold now: the zones of the chosen domains, and those of their sites that are static.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { boundedCache } from '../../../base/cache-bound.ts'
import { withoutFault } from '../../../base/fault.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { addressesInUse, checkedHosts, type Healthy } from '../../../resolver/changes/copy-zone.ts'
import type { LogSource } from '../../../resolver/replica/zone-sources.ts'
import { nameText } from '../../../resolver/wire/name.ts'
import type { BaseHost } from '../../../services/host.ts'
import { domainName, isMirrorable, partnerLimits } from '../../../services/partners/api.ts'
import type { Owned, Partnerships } from '../../../services/partners/partnerships.ts'
import { type CopyStore, type DeniedPaths, deniedPathIn, obstacleIn } from './copy-store.ts'
import { type OtherUse, otherUsesIn, outageWarning } from './other-uses.ts'

export interface OwnZone {
  /** The same object until the zone is built again. */
  readonly source: LogSource
  readonly log: ChangeLog
  readonly healthy: Healthy
}

interface OwnRule {
  readonly id: string
  readonly rule: SiteRule
}

/** What an edge knows of the domains and sites of its own team. */
export interface OwnContent {
  /** False while it may lack changes or rules, has a wrong clock, or may be a test restore. */
  isReady(): boolean
  /** Returns all domains of the team. */
  domains(): string[]
  /** A zone is `waiting` while this edge cannot build it, and `generated` until a command starts its record log. */
  zoneOf(domain: string): OwnZone | 'waiting' | 'generated' | 'file' | 'released'
  rootOf(label: string): string | undefined
  /** Returns what keeps any version of a site from partners, such as the deny list. */
  obstacleOf(label: string): string | undefined
  /** Returns undefined if no deny rule can name a path of the site. */
  deniedPathsOf(label: string, root: string): DeniedPaths | undefined
  /** Returns the rules in force. */
  rulesOf(label: string): readonly OwnRule[]
  /** Sets, by domain, the name servers of partners that its zone lists. */
  listServers(servers: ReadonlyMap<string, readonly string[]>): void
  /** Asks the public DNS. Never rejects with a Fault. */
  addressesOf(host: string): Promise<readonly string[]>
  /** Returns the name servers at the parent zone, if they are known. */
  nameServersOf(domain: string): readonly string[] | undefined
  /** Asks the parent zone again. Never rejects with a Fault. */
  lookUp(domain: string): Promise<void>
}

export interface PlannedZone {
  readonly name: string
  readonly own: ReturnType<OwnContent['zoneOf']>
  /** Sites that the partner may name itself for. */
  readonly sites: readonly { readonly name: string; readonly hosts: readonly string[] }[]
  /** Changes with everything that a copy depends on, except its date and its edge. */
  readonly fingerprint: string
}

export interface PlannedSite {
  readonly name: string
  readonly hosts: readonly string[]
  /** Set if the live version is known to be static, and there is no obstacle. */
  readonly root: string | undefined
  readonly rules: readonly SiteRule[]
  readonly obstacle: string | undefined
}

export interface Plan {
  readonly zones: readonly PlannedZone[]
  readonly sites: readonly PlannedSite[]
  /** Wildcard hosts with a SITE record. They name the owner, also if other hosts of their site are mirrored. */
  readonly wildcards: readonly string[]
  readonly warnings: readonly string[]
}

interface ZoneFacts {
  readonly hosts: ReadonlyMap<string, readonly string[]>
  readonly otherUses: readonly OtherUse[]
  readonly wildcards: readonly string[]
  readonly checked: ReturnType<typeof checkedHosts>
  readonly fingerprint: string
}

/** Time for a command to finish the change for which it has withdrawn a site. */
const withdrawalMs = 120_000
const readAgainMs = 10_000

export class Planner {
  readonly #host: Pick<BaseHost, 'clock'>
  readonly #own: OwnContent
  readonly #store: CopyStore
  readonly #partnerships: Partnerships
  /** By root and revision of the denied paths. Empty for a static version. */
  readonly #obstacles = boundedCache<string, string>(10_000)
  readonly #reading = new Map<string, Promise<unknown>>()
  readonly #failedAt = boundedCache<string, number>(1000)
  /** Sites whose last known version was static. */
  readonly #wereStatic = new Set<string>()
  readonly #withdrawnUntil = new Map<string, number>()

  constructor(host: Pick<BaseHost, 'clock'>, own: OwnContent, store: CopyStore, partnerships: Partnerships) {
    this.#partnerships = partnerships
    this.#host = host
    this.#own = own
    this.#store = store
  }

  /** Begins to read the versions that it does not know. */
  plan({ id, domains }: Pick<Owned, 'id' | 'domains'>): Plan {
    const zones = domains.map(name => {
      const own = this.#own.zoneOf(name)
      return { name, own, facts: typeof own === 'string' ? undefined : factsOf(own) }
    })
    const allFacts = zones.flatMap(({ facts }) => facts ?? [])
    const labels = new Set(allFacts.flatMap(facts => [...facts.hosts.keys()]))
    const allUses = allFacts.flatMap(facts => facts.otherUses)
    const warnings = new Set<string>()
    const { sitesMax, hostsMax, rulesBytesMax } = partnerLimits
    const room: Record<'sites' | 'hosts' | 'rulesBytes', number> = {
      sites: sitesMax,
      hosts: hostsMax,
      rulesBytes: rulesBytesMax,
    }
    const sites = [...labels].sort().map((name): PlannedSite => {
      const hosts = allFacts.flatMap(facts => facts.hosts.get(name) ?? [])
      const site = this.siteOf(id, name)
      const uses = site.obstacle === undefined ? allUses.filter(({ host }) => hosts.includes(host)) : []
      const rulesBytes = site.rules.length === 0 ? 0 : Buffer.byteLength(JSON.stringify(site.rules))
      let obstacle = site.obstacle ?? hosts.flatMap(host => obstacleAt(host, uses) ?? [])[0]
      if (
        obstacle === undefined &&
        (room.sites < 1 || room.hosts < hosts.length || room.rulesBytes < rulesBytes)
      )
        obstacle = `a partner takes only ${sitesMax} sites, ${hostsMax} hosts and ${rulesBytesMax / 1024} KiB of rules`
      for (const use of uses)
        if (use.type !== 'SPF' || obstacle === undefined) warnings.add(outageWarning(use))
      if (obstacle !== undefined) return { name, hosts, root: undefined, rules: [], obstacle }
      room.sites--
      room.rulesBytes -= rulesBytes
      room.hosts -= hosts.length
      return { ...site, hosts }
    })
    // Signed addresses cannot be taken back, so a site that was never found static gets none.
    const mirrored = sites.filter(
      ({ name, obstacle }) => obstacle === undefined && this.#wereStatic.has(name),
    )
    return {
      sites,
      warnings: [...warnings],
      wildcards: allFacts.flatMap(facts => facts.wildcards),
      zones: zones.map(({ name, own, facts }) => {
        const shown = mirrored.flatMap(site => {
          const hosts = facts?.hosts.get(site.name)
          return hosts === undefined ? [] : { name: site.name, hosts }
        })
        const inUse =
          typeof own === 'string' ? [] : facts!.checked.map(one => addressesInUse(one, own.healthy))
        return {
          name,
          own,
          sites: shown,
          fingerprint: `${facts?.fingerprint} ${shown.map(site => site.name)} ${inUse.join(' ')}`,
        }
      }),
    }
  }

  /** Judges a site without its domains. */
  siteOf(id: string, name: string): PlannedSite {
    const root = this.#own.rootOf(name)
    const ofVersion =
      root === undefined
        ? 'it has no version'
        : this.#knownObstacle(root, this.#own.deniedPathsOf(name, root))
    if (ofVersion === '') this.#wereStatic.add(name)
    else if (ofVersion !== undefined) this.#wereStatic.delete(name)
    const rules = this.#own.rulesOf(name)
    const other = rules.find(({ rule }) => !isMirrorable(rule))
    const ofRule =
      other && `its rule ${other.id} (${other.rule.action}) is of a kind that partners do not get`
    const lasting = this.#own.obstacleOf(name) ?? ofRule ?? ofVersion
    const isOver = (this.#withdrawnUntil.get(name) ?? 0) <= this.#host.clock.now()
    if (lasting || isOver) this.#withdrawnUntil.delete(name)
    const withdrawal = this.#withdrawnUntil.has(name)
      ? 'it is getting functions, an origin or rules'
      : undefined
    const obstacle = lasting || withdrawal || this.#obstacleOfRules(id, name, rules)
    return {
      name,
      hosts: [],
      root: obstacle === undefined && ofVersion === '' ? root : undefined,
      rules: obstacle === undefined ? rules.map(({ rule: { note: _, ...rule } }) => rule) : [],
      obstacle,
    }
  }

  #obstacleOfRules(id: string, site: string, rules: readonly OwnRule[]): string | undefined {
    if (rules.length === 0) return undefined
    const shared = this.#partnerships.list(id, `rules ${site}`)
    if (rules.every(rule => shared.includes(rule.id))) return undefined
    return `it has rules that the partner may not read: \`inxt partner add ${id}\` permits that`
  }

  withdraw(name: string): void {
    this.#withdrawnUntil.set(name, this.#host.clock.now() + withdrawalMs)
  }

  /** In doubt it is not. */
  async isStatic(root: string): Promise<boolean> {
    this.#knownObstacle(root)
    await this.#reading.get(root)
    return this.#obstacles.get(root) === ''
  }

  /** Returns a promise while versions are being read. */
  reading(): Promise<unknown> | undefined {
    return this.#reading.size === 0 ? undefined : Promise.all(this.#reading.values())
  }

  #knownObstacle(root: string, denied?: DeniedPaths): string | undefined {
    const { clock } = this.#host
    const key = root + (denied?.revision ?? '')
    const known = this.#obstacles.get(key)
    const isPaused = clock.now() - (this.#failedAt.get(key) ?? Number.NEGATIVE_INFINITY) < readAgainMs
    if (known !== undefined || this.#reading.has(key) || isPaused) return known
    const read = async (): Promise<void> => {
      this.#failedAt.set(key, clock.now())
      const cid = parseCid(root)
      const get = this.#store.blocksOf(cid)
      const obstacle = (await obstacleIn(get, cid)) ?? (denied && (await deniedPathIn(get, cid, denied)))
      this.#obstacles.set(key, obstacle ?? '')
      this.#failedAt.delete(key)
    }
    this.#reading.set(
      key,
      read()
        .catch(withoutFault)
        .finally(() => this.#reading.delete(key)),
    )
    return undefined
  }
}

function obstacleAt(host: string, uses: readonly OtherUse[]): string | undefined {
  // A wildcard alias would lead visitors to the partner, and a wildcard certificate needs the key of the zone.
  if (!v.is(domainName, host)) return `a partner cannot get a certificate for ${host}`
  const use = uses.find(one => one.host === host && one.type !== 'SPF')
  return (
    use && `its host ${host} ${use.type === 'MX' ? 'also receives mail' : 'is the target of an SRV record'}`
  )
}

const knownFacts = new WeakMap<LogSource, ZoneFacts>()

function factsOf({ source, log }: OwnZone): ZoneFacts {
  const known = knownFacts.get(source)
  if (known !== undefined) return known
  const wildcards = log
    .recordSets()
    .filter(({ name, type }) => type === 'SITE' && name.split('.')[0] === '*')
    .map(({ name }) => `${name}.${log.id.domain}`)
  const hosts = new Map<string, string[]>()
  for (const [name, site] of source.hosts?.sites ?? []) {
    const host = nameText(name).slice(0, -1).toLowerCase()
    if (!wildcards.includes(host)) hosts.set(site, [...(hosts.get(site) ?? []), host])
  }
  const { around, keys } = source
  // A publication changes a zone only through a DNSLink record.
  const sites = Object.entries(around.sites).map(([site, cid]) => [
    site,
    around.unlinked?.includes(site) ? !cid : cid,
  ])
  const fingerprint = hash('sha256', JSON.stringify([log.digest, keys.length, { ...around, sites }]))
  const facts = { hosts, otherUses: otherUsesIn(log), wildcards, checked: checkedHosts(source), fingerprint }
  knownFacts.set(source, facts)
  return facts
}
