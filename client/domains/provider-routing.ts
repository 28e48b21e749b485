// Converts the routing of Route 53 and Google Cloud DNS, which the comments of cli53 describe.
//
// These providers choose one of several record sets, and answer with all of it. Edges choose among single servers.

import type { Entry } from '../../resolver/changes/change.ts'
import { choiceText, isSameData, type RecordSet, setKey } from '../../resolver/changes/record-sets.ts'

/** A record of an export, with the comment of its line. */
export interface RoutedRecord extends Pick<RecordSet, 'name' | 'type'> {
  readonly entry: Entry
  readonly comment: string
}

export interface RoutingNotes {
  readonly changed: Set<string>
  readonly warnings: Set<string>
}

/** `inxt domain dns export` writes weights of four digits. */
const weightMax = 9999
const addCheck = 'add one with `inxt domain dns add --check`'

const unusedBackups = (key: string): string =>
  `${key} has no health check now, so its backup servers are never used: ${addCheck}`

/** Warns of sets that have backups but no health check to trigger a failover. */
export function backupWarnings(sets: readonly RecordSet[]): string[] {
  return sets.flatMap(set => {
    const usual = set.entries.filter(({ isBackup }) => !isBackup)
    const isUnwatched = usual.length > 0 && usual.every(({ check }) => check === undefined)
    return isUnwatched && usual.length < set.entries.length ? unusedBackups(setKey(set)) : []
  })
}

export const wordIn = (comment: string, name: string): string | undefined =>
  new RegExp(`\\s${name}=(?:"([^"]*)"|([^\\s"]+))`).exec(comment)?.slice(1).join('')

const policyOf = ({ comment }: RoutedRecord): string | undefined => /; AWS routing="(\w+)"/.exec(comment)?.[1]
/** An alias of Route 53 stands for the records of one type. */
const familyOf = ({ comment }: RoutedRecord): string => wordIn(comment, 'alias')?.toUpperCase() ?? ''

/** Returns a set for each name and type, and adds to `notes` what differs from the provider's answers. */
export function routedSets(records: readonly RoutedRecord[], notes: RoutingNotes): RecordSet[] {
  return [...Map.groupBy(records, setKey)].map(([key, same]) => {
    const { name, type } = same[0]!
    const families = new Map(
      [...Map.groupBy(same, familyOf)].map(([family, own]) => [family, entriesOf(key, own, notes)]),
    )
    const [four = [], six = []] = [families.get('A'), families.get('AAAA')]
    const others = [...families].flatMap(([family, entries]) =>
      family === 'A' || family === 'AAAA' ? [] : entries,
    )
    const aliases = [...limited(four, six, 4), ...limited(six, four, 6)]
    if (
      four.some(entry =>
        six.some(other => isSameTarget(entry, other) && choiceText(entry) !== choiceText(other)),
      )
    )
      notes.warnings.add(`${name} had different routing for A and AAAA, and now has that of AAAA for both`)
    return { name, type, entries: [...others, ...aliases] }
  })
}

const isSameTarget = (a: Entry, b: Entry): boolean => isSameData('ALIAS', a.data, b.data)

/** Limits the aliases whose target the other family lacks. */
function limited(aliases: readonly Entry[], others: readonly Entry[], family: 4 | 6): Entry[] {
  return aliases.map(entry =>
    others.some(other => isSameTarget(entry, other)) ? entry : { ...entry, family },
  )
}

function entriesOf(key: string, records: readonly RoutedRecord[], notes: RoutingNotes): Entry[] {
  const policy = records.map(policyOf).find(Boolean)
  const { type } = records[0]!
  const isAddress = ['A', 'AAAA', 'ALIAS', 'CNAME'].includes(type)
  const isChecked = records.some(
    ({ comment }) => comment.includes('healthCheckId=') || (policy && wordIn(comment, 'evaluate') === 'true'),
  )
  if (isAddress && policy === 'FAILOVER') {
    notes.warnings.add(unusedBackups(key))
    const isBackup = ({ comment }: RoutedRecord): boolean => wordIn(comment, 'failover') === 'SECONDARY'
    const primary = new Set(records.filter(record => !isBackup(record)).map(({ entry }) => entry.data))
    return records.map(({ entry }) => (primary.has(entry.data) ? entry : { ...entry, isBackup: true }))
  }
  if (isChecked) notes.warnings.add(`${key} had a health check, which the export lacks: ${addCheck}`)
  if (isAddress && policy === 'WEIGHTED') {
    const { entries, isSplit } = weighted(records)
    if (type === 'ALIAS' || type === 'CNAME')
      notes.warnings.add(
        `${key} gives a target's weight to each of its addresses, so one with several gets more than its share`,
      )
    else if (isSplit)
      notes.changed.add(`${key} answers with one address, and the addresses of a set divide its weight`)
    else if (!isChecked) notes.changed.add(`${key} keeps its weights`)
    return entries
  }
  if (policy !== undefined && policy !== 'MULTIVALUE') {
    const instead = isAddress ? ': `inxt domain dns add --near` chooses by distance' : ''
    notes.warnings.add(
      `${key} was chosen by ${policy.toLowerCase()} routing, and now has all its records${instead}`,
    )
  }
  return records.map(({ entry }) => entry)
}

function weighted(records: readonly RoutedRecord[]): { entries: Entry[]; isSplit: boolean } {
  const sets = [...Map.groupBy(records, record => wordIn(record.comment, 'identifier') ?? record).values()]
  const shares = new Map<string, { entry: Entry; share: number }>()
  for (const set of sets) {
    for (const { entry, comment } of set) {
      const weight = Number(wordIn(comment, 'weight'))
      const share = (Number.isFinite(weight) && weight >= 0 ? weight : 1) / set.length
      shares.set(entry.data, { entry, share: share + (shares.get(entry.data)?.share ?? 0) })
    }
  }
  const all = [...shares.values()]
  const factor = wholeFactor(all.map(({ share }) => share))
  return {
    entries: all.map(({ entry, share }) => ({
      ...entry,
      weight: share === 0 ? 0 : Math.max(1, Math.round(share * factor)),
    })),
    isSplit: sets.some(set => set.length > 1),
  }
}

/** Returns the smallest factor that makes all shares whole numbers, or else the largest that the weights allow. */
function wholeFactor(shares: readonly number[]): number {
  const largest = weightMax / shares.reduce((max, share) => Math.max(max, share), 0.001)
  const isWhole = (value: number): boolean => Math.abs(value - Math.round(value)) < 1e-9
  for (let factor = 1; factor <= Math.min(largest, weightMax); factor++)
    if (shares.every(share => isWhole(share * factor))) return factor
  return largest
}
