// Lists and lifts the bans of a site. Each edge has its own, so both ask all edges.

import { Fault } from '../../base/fault.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { type EdgeBans, withRuleEdges } from './rule-edges.ts'

export interface ListedBan {
  /** An IPv4 address, or an IPv6 network. */
  readonly client: string
  /** Id of the limit that the client has exceeded. */
  readonly rule: string
  /** Start of the first ban, in ms since the epoch. */
  readonly at: number
  /** End of the last ban, in ms since the epoch. */
  readonly untilAt: number
  /** Whether the ban refuses only cross-site requests and plain HTTP. */
  readonly isPartial: boolean
  /** Addresses of the edges with this ban. */
  readonly edges: readonly string[]
}

export interface SiteBans {
  /** The newest first. */
  readonly bans: readonly ListedBan[]
  /** Number of further bans. An edge lists its newest 1,000. */
  readonly unlisted: number
  /** Addresses of the edges that did not send their bans. */
  readonly unanswered: readonly string[]
}

export interface LiftBansRequest extends SiteRequest {
  /** An address, a network, or `all`. */
  readonly client: string
}

/** Lists the clients that the limits of a site have banned. Faults: access/denied, net/unreachable, chain/*. */
export function listBans(request: SiteRequest): Promise<SiteBans> {
  return withRuleEdges(request, 'logs', async edges => {
    const { answers, faults } = await edges.readBans()
    edges.reportUnanswered(request, [...faults.keys()])
    return { ...mergeBans(answers), unanswered: [...faults.keys()] }
  })
}

/**
 * Ends bans at every edge, and returns them. The clients are counted afresh. Faults: input/invalid, access/denied,
 * rule/unconfirmed, net/unreachable, chain/*.
 */
export async function liftBans(request: LiftBansRequest): Promise<Omit<SiteBans, 'unanswered'>> {
  const { client, onWarning } = request
  if (client !== 'all' && parseIpNetwork(client) === undefined)
    throw new Fault(
      'input/invalid',
      `${JSON.stringify(client.slice(0, 60))} is not an address or a network`,
      {
        hint: 'Name a client that `inxt rule bans` shows, or `all`.',
      },
    )
  return withRuleEdges(request, 'manage', async edges =>
    mergeBans(await edges.liftBans(client === 'all' ? undefined : client, onWarning)),
  )
}

function mergeBans(answers: readonly EdgeBans[]): Omit<SiteBans, 'unanswered'> {
  const all = answers.flatMap(({ edge, bans }) => bans.map(ban => ({ ...ban, edge })))
  const same = Map.groupBy(all, ({ client, rule, isPartial }) => `${client} ${rule} ${isPartial}`)
  const bans = [...same.values()].map(copies => ({
    client: copies[0]!.client,
    rule: copies[0]!.rule,
    at: copies.reduce((first, { at }) => Math.min(first, at), Infinity),
    untilAt: copies.reduce((last, { untilAt }) => Math.max(last, untilAt), 0),
    isPartial: copies[0]!.isPartial,
    edges: copies.map(({ edge }) => edge),
  }))
  const unlisted = answers.reduce((sum, one) => sum + Math.max(0, one.count - one.bans.length), 0)
  return { bans: bans.sort((a, b) => b.at - a.at), unlisted }
}
