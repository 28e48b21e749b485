// Finds where the addresses of a host come from: a site, its own records, or the targets of its aliases.

import { nameText } from '../wire/name.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { Entry } from './change.ts'
import type { LogContent } from './change-log.ts'
import { hasAddresses, showsClaimedSite } from './implied-records.ts'
import { targetOf } from './name-index.ts'
import { isChosenPerQuery, isMadeByEdges } from './record-sets.ts'
import type { HostAddresses, Server, Surroundings } from './surroundings.ts'

const aliasesMax = 8
const aliasesPerNameMax = 16
const serversMax = 256

export const familyOf = (address: string): 4 | 6 => (address.includes(':') ? 6 : 4)

/** Returns the hosts outside the zone whose addresses it needs. */
export function aliasTargets(log: LogContent): string[] {
  const targets = new Set<string>()
  const seen = new Set<string>()
  const follow = (entry: Entry): void => {
    const name = targetIn(log, entry)
    if (name === undefined) targets.add(entry.data.toLowerCase())
    else if (!seen.has(name)) {
      seen.add(name)
      for (const next of log.entriesOf(name, 'CNAME')) follow(next)
    }
  }
  for (const name of log.names.marked('ALIAS')) log.entriesOf(name, 'ALIAS').forEach(follow)
  return [...targets]
}

/** Returns the name in the zone that an ALIAS or CNAME points to, if that name has addresses here. */
function targetIn(log: LogContent, entry: Entry): string | undefined {
  const name = targetOf(entry, log.apex)
  return name !== undefined && (hasAddresses(log, name) || showsClaimedSite(log, name)) ? name : undefined
}

export class AddressFinder {
  readonly #log: LogContent
  readonly #around: Surroundings
  readonly #interim: ReadonlyMap<string, HostAddresses>
  /** Many aliases may lead to one name, so its result is kept. */
  readonly #found = new Map<string, HostAddresses | undefined>()

  constructor(log: LogContent, around: Surroundings) {
    this.#log = log
    this.#around = around
    this.#interim = new Map(around.interim)
  }

  /** A name with a CNAME has no addresses of its own. */
  own(name: string): HostAddresses | undefined {
    const sets = this.#log.names.setsAt(name).filter(set => !isMadeByEdges(set))
    return sets.length === 1 && sets[0]!.type === 'CNAME' ? undefined : this.find(name)
  }

  /** Follows a CNAME too. */
  find(name: string, aliasesLeft = aliasesMax): HostAddresses | undefined {
    const log = this.#log
    const { sites, site: claimed } = this.#around
    const named = log.entriesOf(name, 'SITE')[0]?.data
    if (named !== undefined && Object.hasOwn(sites, named)) return { kind: 'site', site: named }
    if (showsClaimedSite(log, name))
      return claimed && sites[claimed] ? { kind: 'site', site: claimed } : undefined
    const own = [...log.entriesOf(name, 'A'), ...log.entriesOf(name, 'AAAA')]
    const serverOf = (address: string, entry: Entry): Server =>
      entry.check === undefined
        ? { address, entry }
        : { address, entry, host: nameText(absoluteName(name, log.apex)).slice(0, -1).toLowerCase() }
    const servers = own.map(entry => serverOf(entry.data, entry))
    const aliases = [...log.entriesOf(name, 'ALIAS'), ...(own.length > 0 ? [] : log.entriesOf(name, 'CNAME'))]
    // Only a single alias is followed further, so that the work does not multiply.
    const furtherLeft = aliases.length === 1 ? aliasesLeft - 1 : Math.min(aliasesLeft - 1, 1)
    let unknown: HostAddresses | undefined
    for (const alias of aliasesLeft > 0 ? aliases.slice(0, aliasesPerNameMax) : []) {
      const found = limitedTo(alias.family, this.#targetOf(alias, furtherLeft))
      if (found?.kind === 'site' && aliases.length + own.length === 1) return found
      if (found?.kind === 'unknown') unknown = unknown === undefined ? found : { kind: 'unknown' }
      for (const server of found?.kind === 'servers' ? found.servers : []) {
        const ttlS = Math.min(alias.ttlS, server.entry.ttlS)
        if (isChosenPerQuery(alias)) servers.push(serverOf(server.address, { ...alias, ttlS }))
        else servers.push({ ...server, entry: { ...server.entry, ttlS } })
      }
    }
    if (servers.length === 0) return unknown && (this.#interim.get(name) ?? unknown)
    servers.length = Math.min(servers.length, serversMax)
    return { kind: 'servers', servers, ttlS: Math.min(...servers.map(({ entry }) => entry.ttlS)) }
  }

  #targetOf(alias: Entry, aliasesLeft: number): HostAddresses | undefined {
    const inside = targetIn(this.#log, alias)
    if (inside !== undefined) {
      const key = `${aliasesLeft} ${inside}`
      if (!this.#found.has(key)) this.#found.set(key, this.find(inside, aliasesLeft))
      return this.#found.get(key)
    }
    const target = alias.data.toLowerCase()
    const addresses = this.#around.aliases[target]
    if (addresses === undefined) return { kind: 'unknown' }
    const entry = { ...alias, ttlS: this.#around.aliasTtlsS?.[target] ?? alias.ttlS }
    return { kind: 'servers', servers: addresses.map(address => ({ address, entry })), ttlS: entry.ttlS }
  }
}

export function limitedTo(
  family: Entry['family'],
  host: HostAddresses | undefined,
): HostAddresses | undefined {
  if (family === undefined || host === undefined) return host
  if (host.kind === 'servers')
    return { ...host, servers: host.servers.filter(({ address }) => familyOf(address) === family) }
  return (host.family ?? family) === family ? { ...host, family } : undefined
}
