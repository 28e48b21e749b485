// Refuses changes that break the mail for resolvers that still have former records, which they keep for the TTL.

import { Fault, isFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { addressKinds, type RecordSet, setKey } from '../../resolver/changes/record-sets.ts'
import { spfHosts } from '../../resolver/zone/spf.ts'
import { hostOf } from './guard-domain.ts'
import { type MailChange, requireMailKept } from './guard-mail.ts'
import type { ReplacedRecords } from './replaced-records.ts'
import { timeText } from './zone-keys.ts'

const minuteMs = 60_000
const unguarded =
  'A later change could then end a mail host that resolvers still use, so nothing was changed.'

/** Checks the records that the changes in `history` have replaced. Fault dns/drops-mail. */
export function requireFormerMailKept(change: MailChange, history: ReplacedRecords, now: number): void {
  const byEnd = Map.groupBy(cachedSets(change, history, now), ({ untilAt }) => untilAt)
  // A resolver may have several of them. The latest end at which the mail breaks is the time to wait for.
  let cached: RecordSet[] = []
  for (const [untilAt, group] of [...byEnd].sort(([a], [b]) => b - a)) {
    cached = cached.concat(group.map(({ set }) => set))
    const harm = harmWith(change, cached)
    if (harm === undefined) continue
    const time = minuteAfter(untilAt)
    throw refusal(
      `resolvers may have former records until ${time}. For them, ${harm}`,
      `Repeat this change from ${time} on.`,
    )
  }
}

/** Adds what `change` replaces to `history`, and leaves out what no later check needs. */
export function replacedAfter(change: MailChange, history: ReplacedRecords, now: number): ReplacedRecords {
  const writes = replacedSets(change, change.before).map(writeOf)
  const cached = cachedSets(change, [...history, { at: now, writes }], now)
  const byTime = Map.groupBy(cached, ({ at }) => at)
  return Array.from(byTime, ([at, group]) => ({ at, writes: group.map(({ set }) => writeOf(set)) }))
}

/**
 * For a change from a published file to the records of a log, which cannot remember what the file had. Fault
 * dns/drops-mail.
 */
export function requireSettledMx(change: MailChange, history: ReplacedRecords, now: number): void {
  const changed = replacedSets(change, change.before).find(({ type }) => type === 'MX')
  if (changed !== undefined)
    throw refusal(
      `the ${nameOf(change, changed)} differs from that of the published zone file`,
      'Keep the published record for now, and change it afterwards.',
      unguarded,
    )
  const cached = cachedSets(change, history, now).filter(({ set }) => set.type === 'MX')
  if (cached.length === 0) return
  const time = minuteAfter(Math.max(...cached.map(({ untilAt }) => untilAt)))
  throw refusal(
    `resolvers may have the MX records of an earlier zone file until ${time}`,
    `Repeat this change from ${time} on.`,
    unguarded,
  )
}

function cachedSets(change: MailChange, history: ReplacedRecords, now: number) {
  const isWanted = leadsToServer(change)
  return history.flatMap(({ at, writes }) =>
    writes.flatMap(({ name, type, before: entries = [] }) => {
      const set = { name, type, entries }
      const untilAt = at + 1000 * ttlOf(set)
      return untilAt > now && isWanted(set) ? { set, at, untilAt } : []
    }),
  )
}

function replacedSets(change: MailChange, served: readonly RecordSet[]): RecordSet[] {
  const present = new Map(change.after.map(set => [setKey(set), dataOf(set)]))
  const isWanted = leadsToServer(change)
  return served.filter(set => isWanted(set) && present.get(setKey(set)) !== dataOf(set))
}

/**
 * Checks a change that ends a server against the records that resolvers get until then, from the edges (`own`) or from
 * the previous provider. Fault dns/drops-mail.
 */
export function requireServedMailKept(
  change: MailChange,
  own: readonly RecordSet[],
  elsewhere: readonly RecordSet[] = [],
): void {
  const replaced = replacedSets(change, [...own, ...elsewhere])
  if (replaced.length === 0) return
  // Providers invent hosts for mail, which no export has. So it is no reason to refuse that one of theirs disappears.
  const names = new Set([...change.after, ...own].map(({ name }) => name))
  const gone = change.before.filter(({ name, type }) => !names.has(name) && addressKinds.includes(type))
  const after = [...change.after, ...gone]
  const harm = harmWith({ ...change, after }, replaced)
  if (harm === undefined) return
  const ttlS = replaced.reduce((longest, set) => Math.max(longest, ttlOf(set)), 0)
  const records = listed([...new Set(replaced.map(set => nameOf(change, set)))])
  throw refusal(
    `resolvers keep the present ${records} for up to ${ttlS} s. For them, ${harm}`,
    `First change only these records, where the domain is served now. Change the host ${ttlS} s later.`,
  )
}

const minuteAfter = (at: number): string => timeText(60 * Math.ceil(at / minuteMs))
const writeOf = ({ name, type, entries }: RecordSet) => ({ name, type, before: entries })
const ttlOf = ({ entries }: RecordSet): number => Math.max(0, ...entries.map(({ ttlS }) => ttlS))
const dataOf = ({ entries }: RecordSet): string => `${entries.map(({ data }) => data).sort()}`
const nameOf = ({ domain }: MailChange, { name, type }: RecordSet): string =>
  `${type} record of ${hostOf(name, domain)}`

/** Selects the sets that name a server. Whoever removes all MX or SRV records of a name gives up the service. */
function leadsToServer({ domain, after }: MailChange): (set: RecordSet) => boolean {
  const kept = new Set(after.map(setKey))
  return set => {
    const { name, type, entries } = set
    if (entries.length === 0) return false
    if (type === 'TXT') return entries.some(({ data }) => spfHosts(hostOf(name, domain), data).length > 0)
    return type === 'CNAME' || ((type === 'MX' || type === 'SRV') && kept.has(setKey(set)))
  }
}

/** Returns the change as a resolver with the sets `cached` sees it. Of two with one name and type, the later counts. */
function withCached(change: MailChange, cached: readonly RecordSet[]): MailChange {
  const byKey = new Map(cached.map(set => [setKey(set), set]))
  const seen = (sets: readonly RecordSet[]): RecordSet[] => [
    ...sets.filter(set => !byKey.has(setKey(set)) && !byKey.has(setKey({ name: set.name, type: 'CNAME' }))),
    ...byKey.values(),
  ]
  return { ...change, before: seen(change.before), after: seen(change.after) }
}

/** Returns undefined also for harm that needs no cache. The caller has judged that, and knows of other zones. */
function harmWith(change: MailChange, cached: readonly RecordSet[]): string | undefined {
  // A former alias can hide the harm, but a resolver may have lost it and kept the record that names it.
  const views = [cached, cached.filter(({ type }) => type !== 'CNAME')]
  const harms = views.flatMap(sets => harmOf(withCached(change, sets)) ?? [])
  return harms.find(harm => harm !== harmOf(change))
}

function harmOf(change: MailChange): string | undefined {
  try {
    requireMailKept(change)
    return undefined
  } catch (error) {
    if (isFault(error, 'dns/drops-mail')) return error.message
    throw error
  }
}

function refusal(what: string, hint: string, meaning?: string): Fault {
  return new Fault('dns/drops-mail', what, {
    meaning,
    hint,
    terminalHint: 'Or use --drop-mx to accept that.',
  })
}
