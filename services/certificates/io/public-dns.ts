// What a public authority finds about a host: whether it or its challenge leads to the edges, and its CAA records.
//
// Authorities limit failed validations, so a host that leads elsewhere is not ordered. A private authority may use
// other name servers than those below the root, so it is always asked.

import { hash } from 'node:crypto'
import { isIP } from 'node:net'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { addressText } from '../../../base/ip-address.ts'
import { parentHost } from '../../../base/text/wildcard-names.ts'
import { RecordResolver, type Resolved } from '../../../resolver/changes/io/resolve-records.ts'
import { allowedServers } from '../../../resolver/delegation/io/allowed-servers.ts'
import type { DelegationLookup } from '../../../resolver/delegation/io/look-up-delegation.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { foldCase, nameText, parseName } from '../../../resolver/wire/name.ts'
import { dataText } from '../../../resolver/wire/presentation.ts'
import { dataOctets } from '../../../resolver/wire/rdata.ts'
import { challengeAlias, challengeName } from '../../../resolver/zone/acme-challenges.ts'
import { caaObstacle } from '../../../resolver/zone/caa.ts'

/** What public DNS says about a host. A field is undefined if no server gave a usable answer. */
export interface HostInDns {
  readonly leadsHere: boolean | undefined
  /** Whether another DNS provider delegates the challenge to the edges by CNAME. */
  readonly hasAlias?: boolean | undefined
  /** Whether the host is about to show a site, so that only DNS-01 can validate it. */
  readonly isExpected?: boolean | undefined
  /** Hash of the CAA records that govern the host (RFC 8659 §3). */
  readonly caa: string | undefined
  /** Data of those CAA records, in zone file format. */
  readonly caaRecords?: readonly string[] | undefined
}

export interface PublicDnsOptions {
  /** Starts a look-up at the root, because a cache would keep the old name servers for days. */
  readonly openLookup: () => Lookup
  readonly suffix: string
  readonly isEdge: (address: string) => boolean
  readonly isExpected?: (host: string) => boolean
  /** Override from the settings. If false, the authority's address decides. */
  readonly isAuthorityPrivate: boolean
}

type Lookup = Pick<DelegationLookup, 'findRecords' | 'close'>
type Resolve = (name: string, type: number) => Promise<Resolved | undefined>

const isOnInternet = allowedServers([])

export class PublicDns {
  readonly #options: PublicDnsOptions

  constructor(options: PublicDnsOptions) {
    this.#options = options
  }

  /** `host` may be a wildcard. */
  inspect(host: string): Promise<HostInDns> {
    const { isEdge } = this.#options
    const isExpected = this.#options.isExpected?.(host)
    const isWildcard = host.startsWith('*.')
    const base = isWildcard ? parentHost(host) : host
    return this.#withResolver(async (resolve, lookup) => {
      const found = await resolve(isWildcard ? challengeName(host) : host, types.A)
      const leadsHere = isExpected || (found && [found.server, ...addressesIn(found)].some(isEdge))
      const mayHaveAlias = found !== undefined && (isWildcard || !leadsHere)
      const hasAlias = mayHaveAlias && (await this.#hasAlias(host, resolve, lookup).catch(withoutFault))
      const caa = found && (await findCaa(resolve, base))
      const octets = caa?.map(({ data }) => dataOctets(data)).sort(Buffer.compare)
      const caaRecords = caa?.map(({ data }) => dataText(data, types.CAA))
      return {
        leadsHere,
        hasAlias,
        caa: octets && hash('sha256', Buffer.concat(octets)),
        caaRecords,
        ...(isExpected && { isExpected }),
      }
    })
  }

  async #hasAlias(host: string, resolve: Resolve, lookup: Lookup): Promise<boolean> {
    const { suffix, isEdge } = this.#options
    const target = challengeAlias(host, suffix)
    const reply = await lookup.findRecords(parseName(challengeName(host)), types.TXT)
    const alias =
      'message' in reply ? reply.message.answers.find(({ type }) => type === types.CNAME)?.data : undefined
    if (alias?.kind !== 'host' || nameText(foldCase(alias.host)) !== `${target}.`) return false
    const found = await resolve(target, types.TXT)
    return found !== undefined && isEdge(found.server)
  }

  /** Returns why none of the authorities can issue for `host`, if that is certain. `namesOf` gives their CAA names. */
  async obstacleTo(
    host: string,
    inspecting: Promise<HostInDns>,
    authorities: readonly string[],
    namesOf: (authority: string) => Promise<readonly string[]>,
  ): Promise<Fault | undefined> {
    if (this.#options.isAuthorityPrivate) return undefined
    const { leadsHere, hasAlias, isExpected, caaRecords = [] } = await inspecting
    const isElsewhere = leadsHere === false
    const names = () => Promise.all(authorities.map(namesOf))
    const refusal =
      isElsewhere && !hasAlias
        ? undefined
        : await refusalByCaa(host, caaRecords, hasAlias || isExpected, names)
    // The records and the method change with the name servers, so such a refusal is a wait for DNS too.
    const waiting = isElsewhere && (!hasAlias || refusal) && `DNS does not lead to the edges for ${host} yet`
    const obstacle = [waiting, refusal].filter(Boolean).join(', and ')
    if (obstacle === '') return undefined
    const arePublic = await Promise.all(authorities.map(url => this.#isPublic(url)))
    if (arePublic.includes(false)) return undefined
    const details = { awaitsDns: Boolean(waiting) }
    return new Fault('certificate/refused', `${obstacle}, so no certificate is ordered`, { details })
  }

  async #isPublic(url: string): Promise<boolean> {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '')
    if (isIP(host) !== 0) return isOnInternet(host)
    const found = await this.#withResolver(resolve => resolve(host, types.A))
    return found !== undefined && addressesIn(found).some(isOnInternet)
  }

  async #withResolver<T>(use: (resolve: Resolve, lookup: Lookup) => Promise<T>): Promise<T> {
    const lookup = this.#options.openLookup()
    const resolver = new RecordResolver(lookup)
    // A name may be too long for the label of the challenge.
    const resolve: Resolve = async (name, type) => resolver.resolve(parseName(name), type)
    return use((name, type) => resolve(name, type).catch(withoutFault), lookup).finally(() => lookup.close())
  }
}

/** Returns undefined if the records allow one of the authorities, or one does not say how they name it. */
export async function refusalByCaa(
  host: string,
  records: readonly string[],
  usesDns: boolean | undefined,
  namesOfAuthorities: () => Promise<(readonly string[])[]>,
): Promise<string | undefined> {
  if (records.length === 0) return undefined
  const names = await namesOfAuthorities()
  if (names.some(own => own.length === 0)) return undefined
  // The account may be that of this edge, so the authority judges it.
  const issuers = records.map(record => record.replace(/;\s*accounturi\s*=[^;"]*/gi, ''))
  const tag = host.startsWith('*.') ? 'issuewild' : 'issue'
  const obstacles = names
    .flat()
    .map(name => caaObstacle(issuers, tag, name, usesDns ? ['dns-01'] : undefined))
  return obstacles.includes(undefined) ? undefined : `the CAA records of ${host} ${obstacles[0]}`
}

export function hasImproved(before: HostInDns | undefined, now: HostInDns | undefined): boolean {
  if (before === undefined || now === undefined) return false
  if ((now.leadsHere && !before.leadsHere) || (now.hasAlias && !before.hasAlias)) return true
  // Other challenges are possible now.
  if (before.isExpected !== now.isExpected) return true
  return before.caa !== undefined && now.caa !== undefined && before.caa !== now.caa
}

function addressesIn({ records }: Resolved): string[] {
  return records.map(({ data }) => addressText(dataOctets(data)))
}

async function findCaa(resolve: Resolve, name: string): Promise<Resolved['records'] | undefined> {
  const found = await resolve(name, types.CAA)
  if (found === undefined) return undefined
  if (found.records.length === 0 && name.includes('.')) return findCaa(resolve, parentHost(name))
  return found.records
}
