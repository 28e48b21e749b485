// Connects the steps of a query to the parts of the local resolver.

import { oncePerTurn, realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { afterThisTurn } from '../../base/io/yield.ts'
import type { Name } from '../../resolver/wire/name.ts'
import type { ClientFilter } from '../filter/client-filter.ts'
import type { NetworkRecursor } from '../recursive/io/network-recursor.ts'
import { createRepeatedTable, type RepeatedTable } from '../recursive/io/repeated-answers.ts'
import { followAliases } from '../recursive/local-aliases.ts'
import { bareName, createLocalAnswers } from '../recursive/local-answers.ts'
import type { Recursor, Resolution } from '../recursive/recursor.ts'
import { createLocalResponder, type LocalResponder } from '../recursive/responder.ts'
import type { RejectedClients } from '../rejected-clients.ts'
import type { ResolverSettings } from '../resolver-settings.ts'
import type { NamePolicy } from './name-policy.ts'
import type { QueryHistory } from './query-history.ts'

/** Changed settings replace the parts, so each query reads them again. */
export interface ResolverParts {
  readonly settings: ResolverSettings
  readonly recursor: NetworkRecursor
  readonly policy: NamePolicy
  readonly history: QueryHistory
  readonly rejected: RejectedClients
  isAllowed(address: string): boolean
  filterOf(client: string): ClientFilter
  provedAnswer(name: Name, type: number, client: string): Promise<Resolution> | undefined
}

/** Cache capacity for encoded answers, at about 500 bytes each. */
const encodedMax = 32_768
/** Must be a power of two. */
const repeatedMax = 16_384

export function openResponder(
  parts: ResolverParts,
  log: Log,
): { responder: LocalResponder; repeated: RepeatedTable | undefined } {
  const repeated = createRepeatedTable(log, repeatedMax, (outcome, client, at) =>
    parts.history.statistics.count(outcome, client, at, 0),
  )
  const dateNow = oncePerTurn(Date.now)
  const recursor: Pick<Recursor, 'resolve' | 'refusal'> = {
    resolve: (name, type, wanted) => parts.recursor.resolve(name, type, wanted),
    refusal: (name, type, client) => parts.recursor.refusal(name, type, client),
  }
  const local = createLocalAnswers({
    filterOf: client => parts.filterOf(client),
    blockedAnswer: () => parts.settings.blockedAnswer,
    now: Date.now,
    hosts: () => parts.policy.hosts,
    hasPublicRecords: owner => parts.policy.publicHosts.has(owner),
    records: () => parts.policy.records,
    isPrivate: (name, client) => parts.policy.isPrivate(name) || parts.recursor.isLocal(name, client),
    isAtHome: (name, client) => parts.policy.isAtHome(name) || parts.recursor.belongsToNetwork(name, client),
  })
  const inspect: typeof local.inspect = (name, resolution, client) =>
    local.inspect(name, parts.recursor.explain(name, resolution), client)
  const withheld = (name: Name, type: number, client: string): Resolution | undefined => {
    const denial = bareName(name, type)
    return denial && parts.recursor.asksPublicForwarder(name, client) ? denial : undefined
  }
  // A probe that comes back shows a loop of forwarders, unless a rule answers it before the recursor sees it.
  const answer = (name: Name, type: number, client: string) =>
    parts.recursor.isProbe(name)
      ? undefined
      : (local.answer(name, type, client) ??
        parts
          .provedAnswer(name, type, client)
          ?.then(proved => local.inspectProved(name, type, proved, client)) ??
        withheld(name, type, client))
  const responder = createLocalResponder({
    repeated,
    recursor,
    isAllowed: address => parts.isAllowed(address),
    identify: address => parts.policy.neighbours?.discover(address),
    groupOf: createGroups(parts),
    now: oncePerTurn(realClock.now),
    encodedMax,
    local: followAliases(answer, inspect, recursor),
    inspect,
    onAnswer(outcome, client, tookMs) {
      // The answers of the add-on came first.
      repeated?.reportSent()
      parts.history.statistics.count(outcome, client, dateNow(), tookMs)
    },
    onRejected: (client, why) => parts.rejected.add(client, why, realClock.now()),
    onBug: error => log.error({ err: error }, 'a DNS query failed because of a bug'),
    later: afterThisTurn,
  })
  return { responder, repeated }
}

/** Returns a function that gives clients the same number if they get the same answers. */
function createGroups(parts: ResolverParts): (client: string) => number {
  const groups = new WeakMap<ClientFilter, Map<string, number>>()
  let lastGroup = 0
  return client => {
    const filter = parts.filterOf(client)
    // A router's own questions for local names are not sent back to it.
    const kind = parts.recursor.link.servers.includes(client) ? client : ''
    const byKind = groups.get(filter) ?? new Map<string, number>()
    if (!byKind.has(kind)) groups.set(filter, byKind.set(kind, ++lastGroup))
    return byKind.get(kind)!
  }
}
