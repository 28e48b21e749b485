// Revokes a key of any kind, and finds what it has left behind.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { stateOf } from '../../registry-contract/names/rights.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import type { AppliedChange } from '../await-access-change.ts'
import { revokeDnsKey } from '../domains/list-domains.ts'
import { nextGeneration } from '../key-generation.ts'
import { lastPublication, livePublications } from '../live-publisher.ts'
import { inBatches } from '../payments/paid-edges.ts'
import { liveVersion } from '../publish/follow-source.ts'
import { cidOf, contenthashOf, followsPins, followsText } from '../publish/point-name.ts'
import { edgesInRegistry } from '../registry-from-edges.ts'
import { requireRight } from '../rights.ts'
import { parseKeyName } from './key-names.ts'
import { type KeySession, requireKeyTeam, sendChange } from './key-team.ts'

/** Such a version goes on running with the secrets of its site. */
export interface LeftVersion {
  readonly site: string
  /** It is null if the site follows a source. */
  readonly cid: string | null
  readonly follows?: string
}

export interface RevokedKey extends Partial<AppliedChange> {
  readonly name: string
  /** It is false if the key had ended before, so that nothing was sent. */
  readonly isChanged: boolean
  /** The key has published these versions, or may have pinned them. */
  readonly liveVersions: readonly LeftVersion[]
  /** It is unknown who published the live versions of these sites. */
  readonly unreadSites: readonly string[]
}

type Outcome = Partial<Omit<RevokedKey, 'name'>>

/** `name` is one of `listKeys`. Faults: input/invalid, access/denied, name/taken, wallet/*, chain/*, net/*. */
export async function revokeKey(session: KeySession, name: string): Promise<RevokedKey> {
  const nothing = { isChanged: true, unconfirmedEdges: [], liveVersions: [], unreadSites: [] }
  return { name, ...nothing, ...(await revoke(session, name)) }
}

async function revoke(session: KeySession, name: string): Promise<Outcome> {
  const { chain, wallet } = session
  const key = parseKeyName(name)
  if (key.kind === 'key') return revokeTeamKey(session, key.name)
  if (key.kind === 'dns') {
    await revokeDnsKey(chain, wallet, key.domain, key.name)
    return {}
  }
  const { kind, site } = key
  await requireRight(chain, wallet.address, 'manage', site)
  if (kind === 'deploy') return revokeDeployKey(session, site)
  if (kind === 'pin') return revokePinningKey(session, site)
  const { call } = await nextGeneration(chain, site, kind === 'purge' ? purgeGenerationKey : generationKey)
  return sendChange(
    session,
    `revoke all ${kind === 'purge' ? 'purge keys' : 'Redis passwords'} of ${site}`,
    call,
  )
}

async function revokeTeamKey(session: KeySession, name: string): Promise<Outcome> {
  const { labels: readLabels, roster, callFor } = await requireKeyTeam(session)
  // Only the newest key with a name can be valid, unless a clock is wrong.
  const named = roster.keys().filter(key => key.name === name)
  const key = named.findLast(one => stateOf(one, Date.now()) === 'valid') ?? named.at(-1)
  if (key === undefined)
    throw new Fault('input/invalid', `there is no key ${name}`, { hint: '`inxt key list` shows the names.' })
  const { account, sites, scopes, isRevoked } = key
  const labels = (await readLabels()).filter(label => sites === 'all' || sites.includes(label))
  const sent = isRevoked
    ? { isChanged: false }
    : await sendChange(session, `revoke the key ${name}`, callFor({ kind: 'revoked', account }))
  const canPin = scopes.includes('pin')
  const suspects = canPin
    ? labels
    : await publishedSites(session, account, scopes.includes('publish') ? labels : [])
  return { ...sent, ...(await leftBehind(session, account, suspects, canPin)) }
}

/** A private network rules out most sites in one request. Elsewhere, and after a failure, all remain. */
async function publishedSites({ chain }: KeySession, account: string, labels: readonly string[]) {
  const { builtIn, suffixNode } = chain.addresses
  const live = builtIn && (await livePublications(chain, [account]).catch(withoutFault))
  const nodes = live && new Set(live.map(({ node }) => node))
  return labels.filter(label => nodes?.has(childNode(suffixNode, label)) ?? true)
}

async function revokeDeployKey(session: KeySession, site: string): Promise<Outcome> {
  const { chain, wallet } = session
  const { delegate } = await readName(chain.reader, chain.addresses, site)
  if (delegate === zeroAddress) return { isChanged: false }
  const call = await new NameTransactions({ wallet, addresses: chain.addresses }).calls.setDelegate(
    site,
    zeroAddress,
  )
  const sent = await sendChange(session, `revoke the deploy key of ${site}`, call)
  return { ...sent, ...(await leftBehind(session, delegate, [site], false)) }
}

/** The site stops following its pins, and stays at its present version. */
async function revokePinningKey(session: KeySession, site: string): Promise<Outcome> {
  const { chain, wallet } = session
  const { contenthash } = await readName(chain.reader, chain.addresses, site)
  if (!followsPins(contenthash)) return { isChanged: false }
  const cid = await liveVersion(await edgesInRegistry(chain), site, contenthash)
  const { calls } = new NameTransactions({ wallet, addresses: chain.addresses })
  const call = await calls.setContenthash(site, cid === undefined ? '0x' : contenthashOf(parseCid(cid)))
  const sent = await sendChange(session, `revoke the pinning key of ${site}`, call)
  return { ...sent, liveVersions: cid === undefined ? [] : [{ site, cid }] }
}

/** The key is revoked by now, so a silent chain is no error. */
async function leftBehind({ chain }: KeySession, account: string, sites: readonly string[], canPin: boolean) {
  const unreadSites: string[] = []
  const found = await inBatches(sites, async (site): Promise<LeftVersion[]> => {
    try {
      const { contenthash } = await readName(chain.reader, chain.addresses, site)
      const [cid = null, follows] = [cidOf(contenthash), followsText(contenthash)]
      if (cid === null && follows === undefined) return []
      const isOwn =
        (canPin && followsPins(contenthash)) || (await lastPublication(chain, site))?.by === account
      return isOwn ? [{ site, cid, ...(follows && { follows }) }] : []
    } catch (error) {
      if (!isFault(error)) throw error
      unreadSites.push(site)
      return []
    }
  })
  return { liveVersions: found.flat(), unreadSites }
}
