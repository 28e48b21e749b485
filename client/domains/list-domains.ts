// The DNS keys and the changes of many domains at once, for the lists of a team.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { ownEdgeEndpoint } from '../../base/io/own-edge.ts'
import { isEdgeUrls, parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { type DnsChange, domainApi } from '../../services/domains/api/domains.ts'
import { dnsChangesOf } from '../../services/domains/domain-history.ts'
import { labelOf } from '../edges/account-lists.ts'
import { edgesInRegistry, listClaims } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { graceMs, timeoutMs, withGrace } from './ask-with-grace.ts'
import { adoptKey, type DnsKey, dnsKeysOf, keyNamed, revokeKey, serversWith } from './domain-keys.ts'
import { heldClaim } from './held-claim.ts'
import { authorOf, openZone, teamOf, unclaimed } from './open-zone.ts'
import { domainsAtOnce } from './own-domains.ts'
import type { ChangeResult, Edit, ZoneOptions } from './remote-zone.ts'

/** No edge answered for the domains in `unread`. Faults of the chain. */
export async function listDnsKeys(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
): Promise<{ keys: DnsKey[]; unread: string[] }> {
  const { found, unread } = await fromLogs(chain, claims, async (log, claim) => {
    if (log.keys.length === 0) return []
    const team = await teamOf(chain, claim.owner)
    const label = team.labelOf(claim.site) ?? (await labelOf(chain, claim.site))
    return dnsKeysOf(log, team, { claim, label }, Date.now())
  })
  return { keys: found, unread }
}

/** Returns up to `countMax` changes of each domain, the newest first. `unread` and Faults as above. */
export async function listDnsChanges(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
  countMax?: number,
): Promise<{ changes: DnsChange[]; unread: string[] }> {
  const { found, unread } = await fromLogs(chain, claims, async (log, claim) =>
    dnsChangesOf(log, claim, countMax),
  )
  return { changes: found.sort((a, b) => b.at - a.at), unread }
}

/** Returns the newest changes of a private network's domains, or undefined if no edge lists them. Faults as above. */
export async function newestDnsChanges(chain: OpenChain, limit: number) {
  const lists: (readonly DnsChange[])[] = []
  // A new change may not have reached all edges yet.
  await withGrace(
    await edgesInRegistry(chain),
    signal => delay(graceMs, signal),
    async (edge, signal) => {
      lists.push((await callEdge(edge, domainApi.history, { query: { limit }, timeoutMs, signal })).changes)
    },
  )
  const distinct = new Map(lists.flat().map(change => [`${change.domain} ${change.id}`, change]))
  return lists[0] && { changes: [...distinct.values()].sort((a, b) => b.at - a.at), unread: [] }
}

/** Zone transfers with `servers` used the key. Faults: input/invalid, access/denied, and those of `RemoteZone`. */
export async function revokeKeyInLog(
  chain: OpenChain,
  wallet: Wallet,
  domain: string,
  name: string,
): Promise<ChangeResult & { readonly servers: readonly string[] }> {
  let servers: string[] = []
  const result = await change(chain, wallet, domain, `revoke the key ${name}`, draft => {
    servers = serversWith(draft.log, keyNamed(draft.log, name).id)
    revokeKey(draft, name)
  })
  return { ...result, servers }
}

/** Adopts a key, which is then valid as long as the wallet may change the domain. Faults as above. */
export function adoptKeyInLog(
  chain: OpenChain,
  wallet: Wallet,
  domain: string,
  name: string,
  options: Pick<ZoneOptions, 'copies'> = {},
): Promise<ChangeResult> {
  const edit: Edit = draft => adoptKey(draft, name, wallet.address)
  return change(chain, wallet, domain, `adopt the key ${name}`, edit, options)
}

async function change(
  chain: OpenChain,
  wallet: Wallet,
  domain: string,
  note: string,
  edit: Edit,
  options: ZoneOptions = {},
): Promise<ChangeResult> {
  const edges = await edgesWithLogs(chain)
  const held = await heldClaim(chain, await listClaims(chain, domain), wallet.address, edges)
  if (held === undefined) throw unclaimed(domain, wallet.address)
  const author = await authorOf(chain, wallet, held)
  const zone = await openZone(chain, held.claim, edges, options)
  return zone.change(author, note, edit)
}

/** A server that was restored at a new address has the zones, but registers only after the lost ones are removed. */
async function edgesWithLogs(chain: OpenChain): Promise<EdgeEndpoint[]> {
  const edges = await edgesInRegistry(chain)
  const own = isEdgeUrls(chain.rpc.url) ? ownEdgeEndpoint() : undefined
  if (own === undefined || edges.some(({ address }) => address === own.address)) return edges
  // No other edge knows the new address, so only this one can have answered for the chain there.
  const peerKey = parseEdgeUrls(chain.rpc.url).find(({ address }) => address === own.address)?.peerKey
  return edges.map(edge => (edge.peerKey === peerKey ? { ...own, peerKey } : edge))
}

/** Collects what `read` finds in the log of each domain. */
export async function fromLogs<T>(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
  read: (log: ChangeLog, claim: ClaimEntry) => Promise<T[]>,
): Promise<{ found: T[]; unread: string[] }> {
  const edges = claims.length === 0 ? [] : await edgesWithLogs(chain)
  const lists = await mapConcurrently(claims, domainsAtOnce, async claim => {
    const zone = await openZone(chain, claim, edges, { savesBytes: true }).catch(withoutFault)
    return zone && read(zone.log, claim)
  })
  const unread = claims.flatMap(({ name }, i) => (lists[i] ? [] : name))
  return { found: lists.flatMap(list => list ?? []), unread }
}
