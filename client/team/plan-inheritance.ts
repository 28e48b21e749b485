// Finds what moves and what stops when a member of a private network is removed, or one of its names is assigned.

import { Fault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import type { LabelledName } from '../../registry-contract/io/read-names.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { serversWith } from '../domains/domain-keys.ts'
import { openZone } from '../domains/open-zone.ts'
import {
  type ExpiringZone,
  expiringZones,
  type NamedFile,
  readPublishedFile,
} from '../domains/published-file.ts'
import { domainsClaimedBy, labelOf } from '../edges/account-lists.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { edgeReports } from '../edges/status.ts'
import { cidOf, followsPins } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { lastPublication } from './live-publisher.ts'

export interface Leaver {
  readonly account: string
  /** Names that the account loses, as their owner or deploy key. */
  readonly names: readonly LabelledName[]
  /** Without a removal, the account keeps its claims for other sites, and the keys of domains that it made. */
  readonly isRemoved: boolean
  /** The edge of a removed member does not count. */
  readonly peerKey?: string | undefined
}

export interface InheritancePlan {
  /** Domains that pass to the owner of their site. */
  readonly domains: readonly { readonly domain: string; readonly site: string | undefined }[]
  /** Names whose deploy keys are revoked. */
  readonly deployKeys: readonly string[]
  /** Sites following a key that the heir must replace before anybody can change them through it. */
  readonly followedKeys: readonly string[]
  /** Domain keys that are revoked, which stops zone transfers that use them. */
  readonly dnsKeys: readonly {
    readonly domain: string
    readonly name: string
    readonly servers: readonly string[]
  }[]
  /** Zones whose private keys are on the machine that signed them. */
  readonly signedDomains: readonly string[]
  /** Zone files signed by the member. Only the machine with their keys can renew them. */
  readonly expiringZones: readonly ExpiringZone[]
  /** Domains whose records no edge returned, so their keys are unknown. */
  readonly unreadDomains: readonly string[]
  /** Versions published by the member, which stay live. */
  readonly liveVersions: readonly { readonly name: string; readonly root: string }[]
  readonly silentEdges: readonly string[]
}

/** Faults of the chain. */
export async function planInheritance(chain: OpenChain, leaver: Leaver): Promise<InheritancePlan> {
  const { rpc, addresses } = chain
  const { account, names, isRemoved } = leaver
  const owned = names.filter(({ owner }) => owner === account)
  const [team, registered] = await Promise.all([readTeam(rpc, addresses), edgesInRegistry(chain)])
  const reports = await edgeReports({ edges: registered.filter(({ peerKey }) => peerKey !== leaver.peerKey) })
  const touched = (team?.claims() ?? []).filter(claim => (claim.holders ?? [claim.owner]).includes(account))
  const moved = touched.filter(
    claim => holderOf(claim) === account && (isRemoved || owned.some(({ node }) => node === claim.site)),
  )
  const domains = await Promise.all(
    team === undefined
      ? (await domainsClaimedBy(chain, account)).map(async domain => ({ domain, site: undefined }))
      : moved.map(async ({ name, site }) => ({ domain: name, site: await labelOf(chain, site) })),
  )
  const liveVersions = await Promise.all(
    (isRemoved ? names : []).map(async ({ label }) => {
      const last = await lastPublication(chain, label)
      return last?.by === account && last.root !== undefined ? [{ name: label, root: last.root }] : []
    }),
  )
  return {
    domains,
    deployKeys: owned.flatMap(({ label, delegate }) => (delegate === zeroAddress ? [] : label)),
    followedKeys: names.flatMap(({ label, contenthash }) => (followsPins(contenthash) ? label : [])),
    ...(await readZones(chain, isRemoved ? touched : moved, leaver)),
    liveVersions: liveVersions.flat(),
    silentEdges: reports.flatMap(({ edge, status }) => (status === undefined ? edge.address : [])).sort(),
  }
}

async function readZones(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
  { account, isRemoved, names }: Leaver,
) {
  const files = names.flatMap(({ label: site, owner, zonehash }): NamedFile[] => {
    const root = cidOf(zonehash)
    return owner === account && root !== undefined ? [{ site, root }] : []
  })
  const edges = claims.length + files.length === 0 ? [] : await edgesInRegistry(chain)
  const dnsKeys: InheritancePlan['dnsKeys'][number][] = []
  const signedDomains: string[] = []
  const unreadDomains: string[] = []
  const servedByLog: string[] = []
  for (const claim of claims) {
    const domain = claim.name
    const log = (await openZone(chain, claim, edges).catch(withoutFault))?.log
    if (log === undefined) unreadDomains.push(domain)
    const { signing, published } = log?.settings ?? {}
    if (signing) signedDomains.push(domain)
    if (log?.hasZone || published) servedByLog.push(domain)
    if (!log?.hasZone && published) files.push({ domain, root: published })
    for (const { id, name } of log !== undefined && isRemoved ? log.keys : []) {
      const servers = serversWith(log!, id)
      if (log!.makersOf(id, signerOfText).at(-1) === account) dnsKeys.push({ domain, name, servers })
    }
  }
  const expiring = await expiringZones(files, servedByLog, root => readPublishedFile(edges, root))
  return { dnsKeys, signedDomains, unreadDomains, expiringZones: expiring }
}

/** Throws Fault input/invalid if a removal would end zone transfers. */
export function requireTransfersKept(
  { dnsKeys }: InheritancePlan,
  leaver: string,
  isAccepted: boolean,
): void {
  const used = dnsKeys.filter(({ servers }) => servers.length > 0)
  if (used.length === 0 || isAccepted) return
  const transfers = used.map(({ domain, servers }) => `${domain} with ${servers.join(', ')}`)
  throw new Fault('input/invalid', `the zone transfers of ${listed(transfers)} would stop`, {
    meaning: `They use keys that ${leaver} created, which are revoked by the removal. Nothing was changed.`,
    hint:
      'Assign the sites first, and let the new owner set up new keys. To remove the member now, add ' +
      '--stop-transfers.',
  })
}
