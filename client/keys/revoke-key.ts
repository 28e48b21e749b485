// Revokes a key of any kind, and finds what it has left behind.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { isPreviewKey, nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { TeamKey } from '../../registry-contract/names/roster.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import type { AppliedChange } from '../access/await-access-change.ts'
import { requireRight } from '../access/rights.ts'
import { revokeKeyInLog } from '../domains/list-domains.ts'
import { inBatches } from '../edges/in-batches.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { liveVersion } from '../publish/live-version.ts'
import { cidOf, contenthashOf, followsPins, followsText } from '../publish/point-name.ts'
import { lastPublication, livePublications } from '../team/live-publisher.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { nextGeneration } from './key-generation.ts'
import { parseKeyName } from './key-names.ts'
import { type KeySession, requireKeyTeam, sendChange } from './key-team.ts'

/** Version that keeps running with its site's secrets after the revocation. */
export interface LeftVersion {
  readonly site: string
  /** Null if the site follows a source. */
  readonly cid: string | null
  readonly follows?: string
}

export interface RevokedKey extends Partial<AppliedChange> {
  readonly name: string
  /** False if the key was already invalid, so nothing was sent. */
  readonly isChanged: boolean
  /** Versions that the key published or may have pinned. */
  readonly liveVersions: readonly LeftVersion[]
  /** Sites whose live version has an unknown publisher. */
  readonly unreadSites: readonly string[]
  /** Addresses of servers whose zone transfers used the key. */
  readonly stoppedTransfers: readonly string[]
}

type Outcome = Partial<Omit<RevokedKey, 'name'>>

/** `name` is one of `listKeys`. Faults: input/invalid, access/denied, name/taken, wallet/*, chain/*, net/*. */
export async function revokeKey(session: KeySession, name: string): Promise<RevokedKey> {
  const nothing = {
    isChanged: true,
    unconfirmedEdges: [],
    liveVersions: [],
    unreadSites: [],
    stoppedTransfers: [],
  }
  return { name, ...nothing, ...(await revoke(session, name)) }
}

async function revoke(session: KeySession, name: string): Promise<Outcome> {
  const { chain, wallet } = session
  const key = parseKeyName(name)
  if (key.kind === 'key') return revokeTeamKey(session, key.name)
  if (key.kind === 'dns') {
    const { unconfirmed, servers } = await revokeKeyInLog(chain, wallet, key.domain, key.name)
    return { unconfirmedEdges: unconfirmed, stoppedTransfers: servers }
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

/** Returns all valid keys with a name, or else the newest. The contract of open networks lets keys share a name. */
export function keysNamed(keys: readonly TeamKey[], name: string, now: number): TeamKey[] {
  const named = keys.filter(key => key.name === name)
  const valid = named.filter(key => stateOf(key, now) === 'valid')
  return valid.length > 0 ? valid : named.slice(-1)
}

async function revokeTeamKey(session: KeySession, name: string): Promise<Outcome> {
  const { labels: readLabels, team, roster, callFor } = await requireKeyTeam(session)
  const keys = keysNamed(roster.keys(), name, Date.now())
  // Edges hide other keys from a key for previews, so the name may well exist.
  if (keys.length === 0 && isPreviewKey(roster, session.wallet.address.toLowerCase()))
    throw new Fault(
      'access/denied',
      `a key for previews can revoke only itself: revoking ${name} needs a member`,
      {
        hint: 'Ask the member who made that key, or an administrator.',
      },
    )
  if (keys.length === 0 && team.isPartial) {
    const who = nameOf(roster, session.wallet.address.toLowerCase())
    throw new Fault('access/denied', `there is no key ${name}, or ${who} has no right to its sites`, {
      hint: '`inxt key list` shows the keys of your sites.',
    })
  }
  if (keys.length === 0)
    throw new Fault('input/invalid', `there is no key ${name}`, { hint: '`inxt key list` shows the names.' })
  const labels = (await readLabels()).filter(label =>
    keys.some(({ sites }) => sites === 'all' || sites.includes(label)),
  )
  const accounts = keys.map(key => key.account)
  const scopes = keys.flatMap(key => key.scopes)
  const canPin = scopes.includes('pin')
  const readLeft = async () => {
    const suspects = canPin
      ? labels
      : await publishedSites(session, accounts, scopes.includes('publish') ? labels : [])
    return leftBehind(session.chain, accounts, suspects, canPin)
  }
  // A key that has revoked itself may no longer read a private network.
  const before = accounts.includes(session.wallet.address.toLowerCase()) ? await readLeft() : undefined
  let sent: Outcome = { isChanged: false }
  for (const { account } of keys.filter(({ isRevoked }) => !isRevoked))
    sent = await sendChange(session, `revoke the key ${name}`, callFor({ kind: 'revoked', account }))
  return { ...sent, ...(before ?? (await readLeft())) }
}

/** A private network rules out most sites in one request. Elsewhere, and after a failure, all remain. */
async function publishedSites({ chain }: KeySession, accounts: string[], labels: readonly string[]) {
  const { builtIn, suffixNode } = chain.addresses
  const live = builtIn && (await livePublications(chain, accounts).catch(withoutFault))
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
  return { ...sent, ...(await leftBehind(chain, [delegate], [site], false)) }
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

/** Finds the accounts' live versions. Their rights may already be revoked, so an unreachable chain is not an error. */
export async function leftBehind(
  chain: OpenChain,
  accounts: readonly string[],
  sites: readonly string[],
  canPin: boolean,
) {
  const unreadSites: string[] = []
  const found = await inBatches(sites, async (site): Promise<LeftVersion[]> => {
    try {
      const { contenthash } = await readName(chain.reader, chain.addresses, site)
      const cid = cidOf(contenthash) ?? null
      const follows = followsText(contenthash)
      if (cid === null && follows === undefined) return []
      const isOwn =
        (canPin && followsPins(contenthash)) ||
        accounts.includes((await lastPublication(chain, site))?.by ?? '')
      return isOwn ? [{ site, cid, ...(follows && { follows }) }] : []
    } catch (error) {
      if (!isFault(error)) throw error
      unreadSites.push(site)
      return []
    }
  })
  return { liveVersions: found.flat(), unreadSites }
}
