// Gives the hosts behind another provider's proxy their own origins: one site of `inxt proxy` for each server.

import { createHash } from 'node:crypto'
import { type RecordSet, relativeName } from '../../resolver/changes/record-sets.ts'
import { foldCase, isWithin, type Name, parseName } from '../../resolver/wire/name.ts'
import { importComment, proxySiteFiles } from '../proxy/proxy-site.ts'
import { assetPaths } from '../proxy/uncached-assets.ts'
import { hostOf } from './guard-domain.ts'
import { namesWithoutServer } from './provider-records.ts'

export interface OriginSite {
  /** Name of a new site. Names are public on an open network, so it must not depend on the origins. */
  readonly label: string
  /** Hash of the origins and their CA. A comment in `_redirects` has it, and outlasts the owner's changes. */
  readonly fingerprint: string
  /** Origin URLs, used round-robin. */
  readonly origins: readonly string[]
  /** Names in the zone that serve the site. */
  readonly names: readonly string[]
  readonly files: ReadonlyMap<string, string>
}

export interface OriginPlan {
  readonly sites: readonly OriginSite[]
  /** One line per host that keeps its records, with the reason. */
  readonly warnings: readonly string[]
}

export interface ProxiedZone {
  readonly domain: string
  /** Claim token, which gives each claimant separate sites. */
  readonly token: string
  readonly sets: readonly RecordSet[]
  /** Names that get an origin. */
  readonly proxied: readonly string[]
  /** Names that will serve another site, and so no longer point to a server. */
  readonly shown?: readonly string[]
  readonly scheme: 'http' | 'https'
  /** The certificates to trust instead of the public authorities, as PEM. */
  readonly ca?: string | undefined
  /** Whether an address or host belongs to the network, which would cause a forwarding loop. */
  readonly isEdge: (server: string) => boolean
}

const aliasesMax = 8
/** One origin and up to seven fallbacks. */
const serversMax = 8
const webPorts = ['80', '443']

const hashOf = (...words: string[]): string =>
  createHash('sha256').update(words.join(' ')).digest('hex').slice(0, 8)

/** Cloudflare keeps static files for two hours, unless their origin says otherwise. */
const cloudflareCaching = assetPaths.map(path => ({ path, defaultLifetime: '2h' }))

/** The same zone and options give the same labels. Fault input/invalid. */
export function planOriginSites(zone: ProxiedZone): OriginPlan {
  const { domain, token, sets, proxied, shown = [], scheme, ca, isEdge } = zone
  const hosts = new Hosts(domain, sets)
  const replaced = new Set([...proxied, ...shown])
  const serverless = namesWithoutServer(domain, sets)
  const targetsOf = (wanted: string, isMeant: (words: string[]) => boolean): Set<string> => {
    const records = sets.flatMap(({ type, entries }) => (type === wanted ? entries : []))
    const targets = records.map(({ data }) => data.split(' ')).filter(isMeant)
    return new Set(targets.flatMap(words => hosts.chain(hosts.inside(words.at(-1)!))))
  }
  // Cloudflare answers MX and SRV records with a generated host that leads past its proxy.
  const mail = targetsOf('MX', () => true)
  const services = targetsOf('SRV', ([, , port]) => !webPorts.includes(port!))
  const warnings: string[] = []
  const served = proxied.flatMap(name => {
    const chain = hosts.chain(name)
    const last = chain.at(-1)!
    // A name that keeps its address may be one of dynamic DNS, which the origin should follow.
    const isNamed = !replaced.has(last) && !last.startsWith('*') && hosts.addresses(last).length > 0
    const servers = isNamed ? [hostOf(last, domain)] : hosts.servers(last)
    const obstacles = [
      (servers.length === 0 || chain.some(one => serverless.has(one))) && 'it does not point to a server',
      mail.has(name) && 'it receives mail, which edges do not forward',
      services.has(name) && 'an SRV record names it for a port that edges do not forward',
      hosts.servers(last).some(server => isEdge(server.replace(/[[\]]/g, ''))) &&
        'it already points to the edges',
      servers.length > serversMax && `it has more than ${serversMax} servers`,
    ]
    const why = obstacles.find(Boolean)
    if (!why) return { name, origins: servers.map(server => `${scheme}://${server}`).sort() }
    warnings.push(`${hostOf(name, domain)} gets no origin and keeps its records, because ${why}`)
    return []
  })
  const sites = [...Map.groupBy(served, ({ origins }) => origins.join()).values()].map(group => {
    const { origins } = group[0]!
    const files = proxySiteFiles(
      {
        origin: origins[0]!,
        ...(origins.length > 1 && { fallbacks: origins.slice(1), balance: true }),
        ...(scheme === 'https' && { tlsName: 'visitor', ca }),
      },
      cloudflareCaching,
    )
    const names = group.map(({ name }) => name)
    const hash = hashOf(token, 'host', names.toSorted()[0]!)
    const label = `${domain.slice(0, 40)}-${hash}`.replace(/[^a-z0-9]+/g, '-').replace(/^-/, '')
    const fingerprint = hashOf(token, ...origins, ca ?? '')
    const redirects = `${importComment}${fingerprint}\n${files.get('_redirects')}`
    return { label, fingerprint, origins, names, files: new Map(files).set('_redirects', redirects) }
  })
  return { sites, warnings }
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
    for (let name = first; name !== undefined && names.length < aliasesMax;) {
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
