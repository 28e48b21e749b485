// Answers the routes that explain and pause the rules.

import { Fault } from '../../base/fault.ts'
import { addressText, parseIpv6 } from '../../base/ip-address.ts'
import { withoutInterface } from '../../resolver/io/allowed-clients.ts'
import { parseType, rcodeText, typeText } from '../../resolver/wire/codes.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Explanation, ruleRoutes } from '../api/rules.ts'
import { ruleFor } from '../filter/client-filter.ts'
import { scheduleOf } from '../filter/compose-filter.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { isClientAddress } from '../io/name-policy.ts'
import { verdictOf } from '../recursive/query-outcome.ts'
import { askedHostIn } from '../resolver-settings.ts'
import type { Handlers } from './call.ts'
import { withheldProblem } from './status.ts'

export function ruleHandlers(resolver: LocalResolver): Handlers<typeof ruleRoutes> {
  return {
    why({ query, client, isAdmitted }) {
      const type = parseType(query.type)
      if (type === undefined) throw new Fault('input/invalid', `"${query.type}" is not a record type`)
      const asked = isAdmitted && query.client ? deviceIn(resolver, query.client) : client
      return explain(resolver, askedHostIn(query.name), type, asked, isAdmitted)
    },
    pause({ query: { minutes, client: typed, clientRules, keepOthers } }) {
      const client = typed === undefined ? undefined : deviceIn(resolver, typed)
      const includesClientRules = clientRules === 'true'
      resolver.filters.pause({ client, minutes, includesClientRules, keepsOthers: keepOthers === 'true' })
      const { pauses } = resolver.filters.status()
      return { pausedUntil: pauses.find(pause => pause.client === client)?.until ?? null, pauses }
    },
    services: () => resolver.policy.services.choice(),
  }
}

/** Returns an IP address as the sockets write it, or else the name of an entry in `clients`. */
function deviceIn(resolver: LocalResolver, text: string): string {
  if (!isClientAddress(text)) return requireClient(resolver, text)
  const ipv6 = parseIpv6(withoutInterface(text))
  return ipv6 === undefined ? text : addressText(ipv6)
}

/** Returns the name of the entry in `clients`. A rule that is meant for one device must not become a rule for all. */
export function requireClient({ policy, settings }: LocalResolver, text: string): string {
  const client = policy.clientAt(text)
  if (client !== undefined) return client.name
  const names = settings.clients.map(({ name }) => name).join(', ')
  throw new Fault('input/invalid', `No client has the name or address "${text.slice(0, 100)}".`, {
    hint: `Add it on the page, or to "clients" in the configuration file.${names && ` The clients are: ${names}.`}`,
  })
}

async function explain(
  resolver: LocalResolver,
  name: Name,
  type: number,
  client: string,
  showsRule: boolean,
): Promise<Explanation> {
  const resolution = await resolver.resolve(name, type, client)
  const { rcode, answers, source, isCached, isStale, ttlS, reason } = resolution
  const { filters, policy, fileProblem } = resolver
  const filter = filters.filterOf(client)
  const applied = resolution.rule ?? ruleFor(filter, name)
  const schedule = applied && scheduleOf(filter, applied)
  // During a pause, people look for the rule that has blocked the name.
  const decision = showsRule ? (applied ?? ruleFor(filters.withoutPauses(client), name)) : undefined
  // A schedule that blocks everything has no line.
  const rule = decision?.line
    ? { list: decision.source, line: decision.line, text: await policy.textOf(decision) }
    : undefined
  return {
    name: nameText(name),
    type: typeText(type),
    rcode: rcodeText(rcode),
    security: verdictOf(resolution),
    isFromPrivateNetwork: resolution.isFromPrivateNetwork,
    answers: answers.flatMap(set =>
      set.data.map(data => `${nameText(set.name)} ${typeText(set.type)} ${dataText(data, set.type)}`),
    ),
    source,
    isCached,
    isStale,
    ttlS,
    reason: reason?.text ?? '',
    rule,
    schedule: schedule && {
      name: schedule.name,
      until: schedule.changesAt ?? null,
      timeZone: policy.timeZone!.name,
    },
    pauses: filter.pauses,
    client: showsRule ? policy.clientAt(client)?.name : undefined,
    configurationProblem: fileProblem && (showsRule ? fileProblem : withheldProblem),
  }
}
