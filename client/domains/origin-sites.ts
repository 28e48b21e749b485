// Gives the hosts behind another provider's proxy their own origins: one site of `inxt proxy` for each server.

import { createHash } from 'node:crypto'
import { type RecordSet, relativeName } from '../../resolver/changes/record-sets.ts'
import { foldCase, isWithin, type Name, parseName } from '../../resolver/wire/name.ts'
import { proxySiteFiles } from '../proxy/proxy-site.ts'
import { publishRuleFiles } from '../proxy/publish-rule-files.ts'
import { cidOf } from '../publish/point-name.ts'
import type { SessionOptions } from '../publish/publication-session.ts'
import { readRights } from '../rights.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { hostOf } from './guard-domain.ts'
import { namesWithoutServer } from './provider-records.ts'

export interface OriginSite {
  readonly label: string
  /** These are URLs. Several take turns. */
  readonly origins: readonly string[]
  /** These names of the zone show the site. */
  readonly names: readonly string[]
  readonly files: ReadonlyMap<string, string>
}

export interface OriginPlan {
  readonly sites: readonly OriginSite[]
  /** Each line names a host that keeps its records, and why. */
  readonly warnings: readonly string[]
}

export interface ProxiedZone {
  readonly domain: string
  readonly sets: readonly RecordSet[]
  /** These names get an origin. */
  readonly proxied: readonly string[]
  /** These names will show another site, so they name no server any more. */
  readonly shown?: readonly string[]
  readonly scheme: 'http' | 'https'
  /** The certificates to trust instead of the public authorities, as PEM. */
  readonly ca?: string | undefined
}

const aliasesMax = 8
/** An origin has seven fallbacks at most. */
const serversMax = 8

/** The same zone and options give the same labels. Fault input/invalid. */
export function planOriginSites(zone: ProxiedZone): OriginPlan {
  const { domain, sets, proxied, shown = [], scheme, ca } = zone
  const hosts = new Hosts(domain, sets)
  const replaced = new Set([...proxied, ...shown])
  const serverless = namesWithoutServer(domain, sets)
  const mail = new Set(
    sets.flatMap(({ type, entries }) =>
      type === 'MX' ? entries.flatMap(({ data }) => hosts.chain(hosts.inside(data.split(' ')[1]!))) : [],
    ),
  )
  const warnings: string[] = []
  const served = proxied.flatMap(name => {
    const chain = hosts.chain(name)
    const last = chain.at(-1)!
    // A name that keeps its address may be one of dynamic DNS, which the origin should follow.
    const isNamed = !replaced.has(last) && !last.startsWith('*') && hosts.addresses(last).length > 0
    const servers = isNamed ? [hostOf(last, domain)] : hosts.servers(last)
    const lacksServer = servers.length === 0 || chain.some(one => serverless.has(one))
    if (!lacksServer && !mail.has(name) && servers.length <= serversMax)
      return { name, origins: servers.map(server => `${scheme}://${server}`).sort() }
    const why = lacksServer
      ? 'it leads to no server'
      : mail.has(name)
        ? 'it receives mail, which edges do not pass on'
        : `it has more than ${serversMax} servers`
    warnings.push(`${hostOf(name, domain)} gets no origin and keeps its records, because ${why}`)
    return []
  })
  const sites = [...Map.groupBy(served, ({ origins }) => origins.join()).values()].map(group => {
    const { origins } = group[0]!
    const files = proxySiteFiles({
      origin: origins[0]!,
      ...(origins.length > 1 && { fallbacks: origins.slice(1), balance: true }),
      ...(scheme === 'https' && { tlsName: 'visitor', ca }),
    })
    const hash = createHash('sha256')
      .update([domain, ...origins, ca ?? ''].join(' '))
      .digest('hex')
    const label = `${domain.slice(0, 40)}-${hash.slice(0, 8)}`.replace(/[^a-z0-9]+/g, '-')
    return { label, origins, names: group.map(({ name }) => name), files }
  })
  return { sites, warnings }
}

/**
 * Publishes the sites that have no version yet, so that another run continues and keeps the owner's changes.
 * `requireOwn` throws for a site that the domain cannot show. Returns warnings. Faults: those of `publishFolder`.
 */
export async function publishOriginSites(
  sites: readonly OriginSite[],
  chain: OpenChain,
  options: SessionOptions,
  requireOwn: (label: string) => Promise<void>,
): Promise<string[]> {
  const warnings: string[] = []
  const missing: OriginSite[] = []
  for (const site of sites) {
    const { isFree, record } = await readRights(chain, site.label)
    if (!isFree) await requireOwn(site.label)
    if (isFree || cidOf(record.contenthash) === undefined) missing.push(site)
  }
  for (const { label, files } of missing) {
    const source = { message: 'Forward requests to the origin' }
    const { refusedBy } = await publishRuleFiles(files, { ...options, name: label, source })
    if (refusedBy.length > 0) warnings.push(`These edges refuse the site ${label}: ${refusedBy.join(', ')}`)
    await requireOwn(label)
  }
  return warnings
}

class Hosts {
  readonly #apex: Name
  readonly #byName: ReadonlyMap<string, readonly RecordSet[]>

  constructor(domain: string, sets: readonly RecordSet[]) {
    this.#apex = parseName(domain)
    this.#byName = Map.groupBy(sets, ({ name }) => name)
  }

  /** Returns the name whose records answer for a host, which may be a wildcard. It is undefined in another zone. */
  inside(host: string): string | undefined {
    const absolute = foldCase(parseName(host))
    if (!isWithin(absolute, this.#apex)) return undefined
    const name = relativeName(absolute, this.#apex)
    const labels = name.split('.')
    const above = labels.map((_, i) => labels.slice(i).join('.'))
    if (name !== '@' && above.some(one => this.#data(one, 'NS').length > 0)) return undefined
    const wildcards = labels.map((_, i) => ['*', ...labels.slice(i + 1)].join('.'))
    return name === '@' ? name : ([name, ...wildcards].find(one => this.#byName.has(one)) ?? name)
  }

  /** Returns `first` and the names of this zone to which its aliases lead. */
  chain(first: string | undefined): string[] {
    const names: string[] = []
    for (let name = first; name !== undefined && names.length < aliasesMax; ) {
      names.push(name)
      const [target] = this.#data(name, 'CNAME', 'ALIAS')
      name = target && this.inside(target)
    }
    return names
  }

  /** Not every edge has IPv6. */
  addresses(name: string): string[] {
    const four = this.#data(name, 'A')
    return four.length > 0 ? four : this.#data(name, 'AAAA').map(address => `[${address}]`)
  }

  /** Returns the addresses of a name, or else its targets in other zones. */
  servers(name: string): string[] {
    const addresses = this.addresses(name)
    if (addresses.length > 0) return addresses
    const targets = this.#data(name, 'CNAME', 'ALIAS').filter(host => this.inside(host) === undefined)
    return targets.map(host => host.slice(0, -1).toLowerCase()).filter(Boolean)
  }

  #data(name: string, ...types: string[]): string[] {
    const sets = this.#byName.get(name)?.filter(({ type }) => types.includes(type)) ?? []
    return sets.flatMap(({ entries }) => entries.map(({ data }) => data))
  }
}
