// Keeps the zones that this edge builds from change logs up to date. A zone is built again when its log or its
// surroundings differ from those of the last build.

import { memoize } from '../../base/memoize.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { isOfSameTeam } from '../../registry-contract/names/domain-rights.ts'
import { holdersOf } from '../../registry-contract/names/team.ts'
import { type BuiltZone, buildServedZone } from '../../resolver/changes/build-served-zone.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { ServerKnowledge } from '../../resolver/changes/choose-servers.ts'
import { checkedMax } from '../../resolver/changes/draft.ts'
import { aliasTargets } from '../../resolver/changes/host-addresses.ts'
import { keyRecords } from '../../resolver/changes/key-records.ts'
import type { Child, Surroundings } from '../../resolver/changes/surroundings.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { ZoneSigner } from '../../resolver/changes/zone-signer.ts'
import type { ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import type { KeyPair } from '../../resolver/dnssec/dnskey.ts'
import type { Validity } from '../../resolver/dnssec/rrsig.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import { withSource } from '../../resolver/replica/zone-sources.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { isWithin, type Name, nameText, parentOf, parseName, rootName } from '../../resolver/wire/name.ts'
import type { EdgeAddress } from '../../resolver/zone/edge-name-servers.ts'
import { siteAlpn, tlsPortOf } from '../../resolver/zone/edge-tls.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { createUnavailableZone } from '../../resolver/zone/zone.ts'
import type { BaseHost, Peer } from '../host.ts'
import type { AliasTargets } from './alias-targets.ts'
import type { ChangeLogs } from './change-logs.ts'
import { type ChildZone, childOfParent } from './child-zones.ts'
import type { ZoneSecrets } from './zone-secrets.ts'

export interface BuiltZonesOptions {
  readonly host: BaseHost
  readonly names: Names
  readonly logs: Pick<ChangeLogs, 'admits' | 'admittedBy'>
  readonly secrets: ZoneSecrets
  readonly aliases: AliasTargets
  readonly knowledge: ServerKnowledge
}

export interface Built extends BuiltZone {
  readonly log: ChangeLog
  readonly targets: readonly string[]
  /** Whether the first look-up of a target is still running. */
  readonly isLookingUp: boolean
  /** Whether the zone is signed and this edge lacks its key. */
  readonly lacksKey: boolean
}

export interface SignatureEnd {
  readonly name: string
  readonly endsAt: number
  /** Whether renewal of the signatures is overdue. */
  readonly isNear: boolean
  readonly hint: string
}

interface Kept extends Built {
  /** Summary of everything that the zone depends on besides its log. */
  readonly fingerprint: string
  readonly spans: readonly Validity[]
  readonly signer: ZoneSigner
}

const fixedEdgesMax = 4
/** The serial of a zone with secondaries counts the hours since 2026, so that they fetch new signatures and edges. */
const hoursFrom = Date.UTC(2026, 0)

/** Cache of the sites and targets that a log refers to, which depend only on the log. */
const needs = new WeakMap<ChangeLog, { sites: string[]; targets: string[] }>()

export class BuiltZones {
  readonly #options: BuiltZonesOptions
  readonly #zones = new Map<string, Kept>()
  readonly #allEdges: () => readonly EdgeAddress[]

  constructor(options: BuiltZonesOptions) {
    this.#options = options
    this.#allEdges = memoize(options.host.peers.live, live => fixedEdges(live, tlsPortOf(live)))
  }

  get(domain: string): Built | undefined {
    return this.#zones.get(domain)
  }

  all(): Built[] {
    return [...this.#zones.values()]
  }

  /** Returns the targets of ALIAS records. */
  wantedTargets(): Set<string> {
    return new Set(this.all().flatMap(({ targets }) => targets))
  }

  /** Returns the domains that have an ALIAS to one of `hosts`. */
  domainsWithTarget(hosts: ReadonlySet<string>): string[] {
    return this.all()
      .filter(({ targets }) => targets.some(host => hosts.has(host)))
      .map(({ log }) => log.id.domain)
  }

  /** Whether the target of an ALIAS has or had this address. */
  wasOfTarget(target: string, address: string): boolean {
    return this.#options.aliases.hasHad(target, address)
  }

  delete(domain: string): boolean {
    return this.#zones.delete(domain)
  }

  /**
   * Returns whether the zone was replaced. `children` are the zones whose closest served parent this is, so call it
   * again when one of them comes, goes or changes.
   */
  update(
    log: ChangeLog,
    confirmed: ConfirmedClaim<ClaimEntry>,
    children: readonly ChildZone[] = [],
  ): boolean {
    const { domain } = log.id
    const found = this.#zones.get(domain)
    const before = found?.log.id.owner === log.id.owner ? found : undefined
    const around = this.#surroundings(log, confirmed, children, before)
    const keys =
      log.settings.signing && !isPresigned(log) ? (this.#options.secrets.zoneKeys(log) ?? []) : undefined
    // Without a DS record, nobody misses the signatures.
    const isRefused = keys?.length === 0 && (!around.lacksDs || this.#hasGeneratedDs(log.apex))
    const fingerprint = JSON.stringify([around, keys?.length, isRefused])
    const same = before?.fingerprint === fingerprint ? before : undefined
    if (same?.log === log) return false
    const built = this.#build(
      log,
      around,
      keys?.map(({ sign, ...pair }) => pair),
      isRefused,
      {
        signer: before?.signer ?? new ZoneSigner(),
        content: same?.content,
      },
    )
    this.#zones.set(domain, { ...built, fingerprint })
    return true
  }

  problemsOf(domain: string): string[] {
    const kept = this.#zones.get(domain)
    if (kept === undefined) return []
    const problems = [...kept.problems]
    if (kept.lacksKey)
      problems.push('is signed, but this edge has not been given the key: see `inxt domain check`')
    const { freshness, endsAtS } = lifetimeOf(kept.spans, this.#nowS())
    if (freshness !== 'fresh') {
      const what = isPresigned(kept.log) ? 'check its primary' : `run \`inxt domain dns sign ${domain}\``
      problems.push(`has signatures that expire at ${new Date(endsAtS * 1000).toISOString()}: ${what}`)
    }
    const failed = kept.targets.filter(host => !this.#options.aliases.get(host).addresses?.length)
    return [...problems, ...failed.map(host => `has an ALIAS to ${host}, for which no address is found`)]
  }

  /** Edges renew their own signatures. These are the ones that the owner or a primary has made. */
  signatureEnds(): SignatureEnd[] {
    const nowS = this.#nowS()
    return [...this.#zones].flatMap(([name, { spans, log }]) => {
      if (spans.length === 0) return []
      const { freshness, endsAtS } = lifetimeOf(spans, nowS)
      const hint = isPresigned(log)
        ? `Check the primary of ${name}.`
        : `Run \`inxt domain dns sign ${name}\`.`
      return { name, endsAt: 1000 * endsAtS, isNear: freshness !== 'fresh', hint }
    })
  }

  #childOf(parent: ChangeLog, zone: ChildZone): Child {
    const { settings } = this.#options.host
    const child = childOfParent(parent, zone, this.#nowS())
    const isSignedSuffix = zone.domain === settings['edge.suffix'] && settings['dns.signingKeysFolder']
    return isSignedSuffix && zone.zone === undefined ? { ...child, keys: undefined } : child
  }

  #hasGeneratedDs(apex: Name): boolean {
    for (let name = parentOf(apex); name !== rootName; name = parentOf(name)) {
      const child = this.#zones.get(nameText(name).slice(0, -1))?.content?.delegations.childAt(apex)
      if (child !== undefined) return child.ds.length > 0
    }
    return false
  }

  /** The addresses of names below the suffix follow the live edges, so those come first. */
  #liveHosts(hosts: Surroundings['hosts']): Name[] {
    const { settings, peers } = this.#options.host
    const pool = parseName(`ns.${settings['edge.suffix']}`)
    const isLive = (address: string): boolean =>
      peers.live().some(edge => edge.address === address || edge.ipv6 === address)
    const shared = hosts.filter(({ name }) => isWithin(name, pool))
    const fixed = hosts.filter(host => !shared.includes(host) && host.addresses.some(isLive))
    return [...shared, ...fixed].map(({ name }) => name)
  }

  /** Secondaries ignore a serial that has fallen, so it does not follow a jump ahead at once. */
  #serialHours(): number {
    const date = this.#options.host.clockHistory.settledDate()
    return Math.max(0, Math.floor((date - hoursFrom) / 3_600_000))
  }

  #nowS(): number {
    return Math.floor(this.#options.host.date() / 1000)
  }

  #build(
    log: ChangeLog,
    around: Surroundings,
    keys: readonly KeyPair[] | undefined,
    isRefused: boolean,
    before: Pick<Kept, 'signer' | 'content'>,
  ): Omit<Kept, 'fingerprint'> {
    const { names, knowledge } = this.#options
    const { signer } = before
    const built = buildServedZone(
      log,
      around,
      {
        names,
        knowledge,
        nowS: () => this.#nowS(),
        signerFor: keys?.length ? records => signer.for(keys, records) : undefined,
      },
      before.content,
    )
    const isSigned = !built.zone.isUnavailable && built.zone.denial !== undefined
    const soa = isSigned && isPresigned(log) ? built.zone.soa(log.apex).signatures : []
    const signatures = isSigned && !isPresigned(log) ? keyRecords(log) : []
    const source = { kind: 'log', log, around, hosts: built.content, keys: keys ?? [] } as const
    return {
      ...built,
      zone: isRefused ? createUnavailableZone(log.apex) : withSource(built.zone, source),
      log,
      targets: needs.get(log)!.targets,
      checked: built.checked.slice(0, 4 * checkedMax),
      isLookingUp: around.interim !== undefined,
      lacksKey: keys?.length === 0,
      spans: spansOf([
        ...signatures,
        ...soa.map(data => ({ name: log.apex, type: types.RRSIG, class: classes.IN, ttlS: 0, data })),
      ]),
      signer,
    }
  }

  #surroundings(
    log: ChangeLog,
    { claim, delegation }: ConfirmedClaim<ClaimEntry>,
    children: readonly ChildZone[],
    before: Built | undefined,
  ): Surroundings {
    const { host, names, aliases, logs } = this.#options
    if (!needs.has(log)) {
      const sites = log.names.marked('SITE').map(name => log.entriesOf(name, 'SITE')[0]!.data)
      needs.set(log, { sites: [...new Set(sites)], targets: aliasTargets(log) })
    }
    const needed = needs.get(log)!
    const site = host.registry.labelOf(claim.site)
    const sites = [...needed.sites, ...(site === undefined ? [] : [site])].flatMap(label => {
      const name = names.site(label)
      const owner = host.sites.ownerOf(label)
      const isOwn = host.sites.ownersOf(label)?.some(one => holdersOf(claim).includes(one))
      if (name === undefined || owner === undefined) return []
      const mayShow = label === site || isOwn || isOfSameTeam(host.team(), owner, claim)
      return mayShow ? { label, name } : []
    })
    const targets = needed.targets.map(host => ({ host, found: aliases.get(host) }))
    const live = host.peers.live()
    const { secondaries = [] } = log.settings
    const isLookingUp = targets.some(({ found }) => !found.isTried)
    return {
      site,
      sites: Object.fromEntries(sites.map(({ label, name }) => [label, name.contentCid ?? ''])),
      unlinked: sites.flatMap(({ label, name }) => (name.hasDnslink ? [] : label)),
      hosts: delegation.hosts,
      hostsTtlS: delegation.ttlS,
      liveHosts: this.#liveHosts(delegation.hosts),
      lacksDs: delegation.ds && delegation.ds.length === 0,
      children: children.map(child => this.#childOf(log, child)),
      edges: logs.admittedBy(log)
        ? fixedEdges(
            live.filter(edge => logs.admits(log, edge)),
            tlsPortOf(live),
          )
        : this.#allEdges(),
      addressTtlS: host.settings['dns.addressTtlS'],
      alpn: siteAlpn,
      aliases: Object.fromEntries(
        targets.flatMap(({ host, found }) => (found.addresses ? [[host, found.addresses]] : [])),
      ),
      aliasTtlsS: Object.fromEntries(
        targets.flatMap(({ host, found }) => (found.ttlS === undefined ? [] : [[host, found.ttlS]])),
      ),
      ...(isLookingUp && { interim: before?.content?.addressesOf(log.names.marked('ALIAS')) ?? [] }),
      serialOffset: secondaries.length === 0 ? 0 : this.#serialHours(),
    }
  }
}

/** Edges with IPv6 come first, so that the zone has AAAA records if any edge has such an address. */
function fixedEdges(edges: readonly Peer[], httpsPort: number): EdgeAddress[] {
  return edges
    .toSorted((a, b) => Number(a.ipv6 === '') - Number(b.ipv6 === ''))
    .slice(0, fixedEdgesMax)
    .map(({ address, ipv6 }) => ({ ipv4: address, ipv6: ipv6 || undefined, httpsPort }))
}
