// One list of the keys of a team, and of the keys of single sites and domains.

import { isFault, withoutFault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster, TeamKey } from '../../registry-contract/names/roster.ts'
import type { Sites } from '../../registry-contract/names/team-change.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import { readRights, scopesOf } from '../access/rights.ts'
import type { DnsKey } from '../domains/domain-keys.ts'
import { listDnsKeys } from '../domains/list-domains.ts'
import { ownDomains } from '../domains/own-domains.ts'
import { inBatches } from '../edges/in-batches.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { type OwnSite, ownSites } from '../names/own-sites.ts'
import { followsPins } from '../publish/point-name.ts'
import { lastPublication } from '../team/live-publisher.ts'
import { readGeneration } from './key-generation.ts'
import { formatKeyName, type KeyName } from './key-names.ts'
import { findKeyTeam, type KeySession } from './key-team.ts'
import { lastUses } from './key-use.ts'
import { lastTransactionAt } from './last-transaction.ts'

/** Times are in ms since the epoch. What nobody has recorded is null. */
export interface ListedKey {
  /** Name to pass to `revokeKey`. */
  readonly name: string
  readonly kind: Exclude<KeyName['kind'], 'purge' | 'redis'>
  readonly account: string | null
  readonly sites: Sites
  readonly domains: readonly string[]
  /** For a DNS key, the record types and names that it may change. */
  readonly scopes: readonly string[]
  readonly state: 'valid' | 'expired' | 'revoked'
  readonly untilAt: number | null
  /** Member name, or else an address. */
  readonly madeBy: string | null
  readonly madeAt: number | null
  readonly usedAt: number | null
}

export interface KeyList {
  readonly keys: readonly ListedKey[]
  /** Purge keys and Redis passwords are signatures that nobody stores. The chain counts their revocations. */
  readonly revocations?: { readonly purge: number; readonly redis: number }
  /** Domains whose DNS keys are missing, because no edge answers with them. */
  readonly unreadDomains: readonly string[]
  /** One entry for each item that could not be read. */
  readonly warnings: readonly string[]
}

export interface KeyFilter {
  /** List only the keys for this site and its domains. */
  readonly site?: string | undefined
  /** Include expired and revoked keys. */
  readonly hasEnded?: boolean | undefined
}

const unknown = {
  account: null,
  domains: [],
  state: 'valid',
  untilAt: null,
  madeBy: null,
  madeAt: null,
  usedAt: null,
} as const

/** Keys of single sites and domains are listed for those that the wallet has a right to. Faults: wallet/*, chain/*. */
export async function listKeys(session: KeySession, { site, hasEnded }: KeyFilter = {}): Promise<KeyList> {
  const { chain, wallet } = session
  const [keyTeam, all] = await Promise.all([findKeyTeam(session, site), ownSites(chain, wallet.address)])
  const roster = keyTeam?.roster
  const sites = all.filter(({ name }) => site === undefined || name === site)
  const isForSite = (key: TeamKey): boolean =>
    site === undefined ||
    key.sites === 'all' ||
    key.sites.includes(site) ||
    key.domains.some(domain => sites[0]?.domains.includes(domain))
  const claims = (await ownDomains(chain, wallet.address)).flatMap(({ claim, label, maySee }) =>
    sites.some(({ name }) => name === label) || (site === undefined && maySee) ? claim : [],
  )
  const { keys: dnsKeys, unread: unreadDomains } = await listDnsKeys(chain, claims)
  const warnings = unreadDomains.map(domain => `the DNS keys of ${domain} could not be read`)
  const found = [
    ...(roster?.keys() ?? []).filter(isForSite).map(key => teamKey(roster!, key)),
    ...(await inBatches(sites, one => siteKeys(session, one))).flat(),
    ...dnsKeys.map(key => dnsKey(roster, key)),
  ]
  const shown = found.filter(({ state }) => hasEnded || state === 'valid')
  const keys = await withUses(session, shown, warnings)
  if (site === undefined) return { keys, unreadDomains, warnings }
  const [purge, redis] = await Promise.all([
    readGeneration(chain, site, purgeGenerationKey),
    readGeneration(chain, site, generationKey),
  ])
  return { keys, revocations: { purge, redis }, unreadDomains, warnings }
}

function teamKey(roster: Roster, key: TeamKey): ListedKey {
  const { name, account, sites, domains, scopes, untilAt = null, madeAt = null } = key
  const state = stateOf(key, Date.now())
  const madeBy = nameOf(roster, key.madeBy)
  return { name, kind: 'key', account, sites, domains, scopes, state, untilAt, madeBy, madeAt, usedAt: null }
}

async function siteKeys({ chain }: KeySession, { name: site }: OwnSite): Promise<ListedKey[]> {
  const { delegate, contenthash } = await readName(chain.reader, chain.addresses, site)
  if (delegate === zeroAddress && !followsPins(contenthash)) return []
  const rights = await readRights(chain, site)
  const keyOf = (kind: 'deploy' | 'pin', maker: string | undefined, isValid: boolean) => ({
    name: formatKeyName({ kind, site }),
    kind,
    ...unknown,
    sites: [site],
    state: isValid ? ('valid' as const) : ('revoked' as const),
    madeBy: maker === undefined ? null : rights.nameOf(maker),
  })
  const keys: ListedKey[] = []
  if (delegate !== zeroAddress) {
    const { madeBy, madeAt = null } = rights.roster?.deployKey(site, delegate) ?? {
      madeBy: rights.record.owner,
    }
    const scopes = ['publish', ...(await scopesOf(chain, site, delegate))]
    const isValid = rights.roster?.deployKey(site, delegate)?.isRevoked !== true
    keys.push({ ...keyOf('deploy', madeBy, isValid), account: delegate, scopes, madeAt })
  }
  if (followsPins(contenthash)) {
    const { by, at = null } = (await lastPublication(chain, site).catch(withoutFault)) ?? {}
    const isValid = by === undefined || rights.refusal(by, 'pin') === undefined
    keys.push({ ...keyOf('pin', by, isValid), scopes: ['pin'], madeAt: at })
  }
  return keys
}

function dnsKey(roster: Roster | undefined, key: DnsKey): ListedKey {
  const { domain, name, names, types, maker, madeAt, isValid } = key
  return {
    name: formatKeyName({ kind: 'dns', domain, name }),
    kind: 'dns',
    ...unknown,
    sites: [],
    domains: [domain],
    scopes: [names.length === 0 ? 'dns: read only' : `dns: ${types.join(' ')} of ${names.join(' ')}`],
    state: isValid ? 'valid' : 'revoked',
    madeBy: nameOf(roster, maker),
    madeAt,
  }
}

/** Every publication shows the key to edges too, so the chain is searched only if they know of no use. */
async function withUses(
  session: KeySession,
  keys: readonly ListedKey[],
  warnings: string[],
): Promise<ListedKey[]> {
  const { rpc, addresses } = session.chain
  const warn = (what: string, error: unknown): undefined => {
    if (!isFault(error)) throw error
    warnings.push(`${what}: ${error.message}`)
    return undefined
  }
  if (keys.every(({ account }) => account === null)) return [...keys]
  const uses = await usesAtEdges(session, warnings).catch(error =>
    warn('no edge has reported when keys were used', error),
  )
  return inBatches(keys, async key => {
    if (key.account === null) return key
    const usedAt =
      uses?.get(key.account) ??
      (await lastTransactionAt(rpc, key.account, addresses.deployedAtBlock).catch(error =>
        warn(`the last transaction of ${key.name} is unknown`, error),
      ))
    return { ...key, usedAt: usedAt ?? null }
  })
}

async function usesAtEdges({ chain, wallet }: KeySession, warnings: string[]): Promise<Map<string, number>> {
  const channel = await PrivateEdges.open(chain)
  const way = channel.wayTo(await edgesInRegistry(chain))
  const onMissing = (address: string, why: string): void =>
    void warnings.push(`a key may have been used later at ${address}: ${why}`)
  return await lastUses({ wallet, ...way, now: Date.now(), onMissing })
}
