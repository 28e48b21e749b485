// Lists what a server of a team knew or made, and what only people can replace.

import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { secretsRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { fromLogs } from '../domains/list-domains.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { inBatches } from '../edges/in-batches.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { formatKeyName } from '../keys/key-names.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface Exposure {
  /** Secrets that nobody has set since the removal. */
  readonly secrets: readonly { readonly site: string; readonly key: string }[]
  /** Valid keys whose token or TSIG secret the server may have seen, named as for `revokeKey`. */
  readonly keys: readonly string[]
  /** Members who got their membership or their rights from the server, or from such a member. */
  readonly members: readonly string[]
  /** Domains that the edges sign. */
  readonly signedDomains: readonly string[]
  /** Sites and domains whose secrets or keys could not be listed. */
  readonly unread: readonly string[]
}

interface Server {
  readonly account: string
  readonly address?: string | undefined
  /** In ms since the epoch; absent while the server is a member. */
  readonly removedAt?: number
}

/** Limit for all lists of secrets, which must not delay an urgent removal. */
const secretsMs = 15_000
const grantMs = 10 * 60_000

export const isSignedByEdges = (log: ChangeLog): boolean => Boolean(log.settings.signing) && !isPresigned(log)

/** Faults of the chain. */
export async function readExposure(
  chain: OpenChain,
  wallet: Wallet,
  team: Team,
  server: Server,
): Promise<Exposure> {
  const isOld = (at = 0): boolean => at <= (server.removedAt ?? Number.POSITIVE_INFINITY)
  const [{ found: logs, unread }, sites] = await Promise.all([
    fromLogs(chain, team.claims(), async log => [log]),
    readSecrets(chain, wallet, team.labels().toSorted(), server),
  ])
  const tokens = team.people.keys().filter(key => isOld(key.madeAt) && stateOf(key, Date.now()) === 'valid')
  const tsigKeys = logs.flatMap(({ id: { domain }, keys, changes }) =>
    keys
      .filter(({ id, boxes }) => boxes.length > 0 && isOld(changes.find(({ grant }) => grant?.id === id)?.at))
      .map(({ name }) => formatKeyName({ kind: 'dns', domain, name })),
  )
  return {
    secrets: sites.flatMap(({ site, secrets = [] }) =>
      secrets.flatMap(({ key, at }) => (isOld(at) ? { site, key } : [])),
    ),
    keys: [...tokens.map(({ name }) => name), ...tsigKeys],
    members: admittedBy(team.people, server.account),
    signedDomains: logs.filter(isSignedByEdges).map(({ id }) => id.domain),
    unread: [...sites.flatMap(({ site, secrets }) => (secrets ? [] : site)), ...unread],
  }
}

/** A server also knows the invitation with which it joined, which may have further uses. */
export function admittedBy(roster: Roster, server: string): string[] {
  const accounts = new Set([server])
  const invitations = new Set<string>()
  for (const event of roster.history) {
    if (event.kind === 'opened' && accounts.has(roster.memberOf(event.by))) invitations.add(event.key)
    else if (event.kind === 'joined' && event.invitation !== undefined) {
      if (event.account === server) invitations.add(event.invitation)
      else if (invitations.has(event.invitation)) accounts.add(event.account)
    } else if (event.kind === 'changed' && accounts.has(roster.memberOf(event.by))) {
      const { change } = event
      if (change.kind === 'role' || change.kind === 'granted') accounts.add(change.account)
      if (change.kind === 'deviceLinkCreated') accounts.add(change.member)
      if (change.kind === 'founded') for (const account of change.administrators) accounts.add(account)
    }
  }
  return roster
    .members()
    .filter(({ account, isRemoved }) => !isRemoved && account !== server && accounts.has(account))
    .map(({ account, isEdge, role }) => `${nameOf(roster, account)} (${isEdge ? 'edge' : role})`)
}

export async function readSecrets(
  chain: OpenChain,
  wallet: Wallet,
  sites: readonly string[],
  server: Server,
) {
  if (sites.length === 0) return []
  const { PrivateEdges } = await import('../io/private-edges.ts')
  const channel = await PrivateEdges.open(chain)
  const answering = parseEdgeUrls(chain.rpc.url)[0]!.address
  const edges = (await edgesInRegistry(chain))
    .filter(({ address }) => address !== server.address)
    .sort((a, b) => Number(b.address === answering) - Number(a.address === answering))
  const signal = AbortSignal.timeout(secretsMs)
  const read = async (name: string) => {
    const terms = { name, root: secretsRoot, untilAt: Date.now() + grantMs, holder: channel.holder }
    const call = { params: { name }, authorization: await signedGrant(wallet, terms), signal }
    return askInTurn(
      edges,
      edge => callEdge(channel.encrypted(edge), publisherApi.secretNames, call),
      isFault,
    )
  }
  return await inBatches(sites, async site => ({
    site,
    secrets: signal.aborted ? undefined : (await read(site).catch(withoutFault))?.secrets,
  }))
}
