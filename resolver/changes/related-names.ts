// Finds the names that the checks and warnings of a change consult. Their number does not depend on the zone's size.

import type { ChangeLog } from './change-log.ts'
import { checkedMax } from './draft.ts'
import { impliedNames } from './implied-records.ts'
import { hostsNamedBy, referringTypes } from './referrers.ts'

/** Thousands of aliases may name one host. The warnings of a change then cover only some of them. */
const referrersMax = { ofType: 16, all: 64 }
const targetsMax = 128
/** References that are searched for hosts that a wildcard answers for. */
const searchedMax = 1024

/** Returns `names`, the names that lead to them, the hosts that all these lead to, and what every change consults. */
export function relatedNames(log: ChangeLog, names: readonly string[]): Set<string> {
  const sources = new Set(names)
  for (const name of sources)
    for (const referrer of referrersOf(log, name)) if (sources.size < referrersMax.all) sources.add(referrer)
  const related = new Set([...impliedNames, '*', ...log.names.marked('check').slice(0, checkedMax)])
  // The limit on referrers must not hide the alias through which the domain gets its mail.
  const mail = withTargets(log, ['@'])
  const hosts = new Set([...withTargets(log, names), ...withTargets(log, [...sources]), ...mail])
  for (const host of hosts) for (const name of namesDeciding(host)) related.add(name)
  return related
}

function withTargets(log: ChangeLog, names: readonly string[]): Set<string> {
  const hosts = new Set(names)
  for (const host of hosts) {
    const own = log.names.setsAt(host)
    const wildcards = namesDeciding(host).filter(name => name.startsWith('*'))
    const sets = own.length > 0 ? own : wildcards.flatMap(name => log.names.setsAt(name))
    for (const target of sets.flatMap(set => hostsNamedBy(set, log.apex)))
      if (hosts.size < targetsMax) hosts.add(target)
  }
  return hosts
}

/** A delegation or a wildcard above a host may answer for it. */
function namesDeciding(host: string): string[] {
  const labels = host.split('.')
  const parents = labels.slice(1).map((_, i) => labels.slice(i + 1).join('.'))
  return [host, ...parents.flatMap(parent => [parent, `*.${parent}`]), '*']
}

/** Returns the names whose records lead to a host that `name` answers for. */
function referrersOf(log: ChangeLog, name: string): string[] {
  const { referrers } = log
  const direct = referringTypes.flatMap(type => firstOf(referrers.to(name, type), referrersMax.ofType))
  const isWildcard = name.split('.', 1)[0] === '*'
  const isCut = name !== '@' && ['NS', 'DNAME'].some(type => log.entriesOf(name, type).length > 0)
  if (!isWildcard && !isCut) return direct.map(({ from }) => from)
  const top = isWildcard ? name.slice(2) || '@' : name
  const below = firstOf(referrers.atOrBelow(top), searchedMax).filter(
    ({ to }) => isCut || log.entriesOf(to, 'A').length + log.entriesOf(to, 'AAAA').length === 0,
  )
  return [...direct, ...below].map(({ from }) => from)
}

function firstOf<T>(items: Iterable<T>, count: number): T[] {
  const first: T[] = []
  for (const item of items) if (first.push(item) === count) break
  return first
}
