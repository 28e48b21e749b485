// Writes the records of a domain as a zone file, which other name servers load and `inxt domain import` reads back.

import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { namesWithoutImplied } from '../../resolver/changes/implied-records.ts'
import {
  choiceText,
  entryLine,
  isChosenPerQuery,
  type RecordSet,
} from '../../resolver/changes/record-sets.ts'
import { compareNames } from '../../resolver/wire/name.ts'
import { absoluteName } from '../../resolver/wire/zone-file-words.ts'

/** Sorts by name as DNS does, with the SOA first. */
export function sortedSets({ apex }: ChangeLog, sets: readonly RecordSet[]): RecordSet[] {
  const rank = ({ type }: RecordSet): string => (type === 'SOA' ? '' : type)
  return sets.toSorted(
    (a, b) =>
      compareNames(absoluteName(a.name, apex), absoluteName(b.name, apex)) || rank(a).localeCompare(rank(b)),
  )
}

/** SITE and ALIAS records become comments, because other servers do not know them. */
export function zoneFileOf(
  log: ChangeLog,
  sets: readonly RecordSet[],
  servers: readonly NameServer[],
  implied: readonly RecordSet[] = [],
): string {
  const lines = sortedSets(log, sets).flatMap(({ name, type, entries }) =>
    entries.map(entry => {
      const choice = choiceText(entry)
      if (type === 'SITE' || type === 'ALIAS')
        return `; inxt: ${name} ${entry.ttlS} ${type} ${entry.data} ${choice}`.trim()
      const data = type === 'SOA' && !log.settings.primary ? servedSoa(entry.data, log.count) : entry.data
      return `${name}\t${entry.ttlS}\tIN\t${type}\t${data}${choice === '' ? '' : ` ; inxt ${choice}`}`
    }),
  )
  const hasServers = sets.some(({ name, type }) => name === '@' && type === 'NS')
  const isInZone = (host: string): boolean => host.endsWith(`.${log.id.domain}`)
  const hosts = (hasServers ? [] : servers).flatMap(({ host, addresses }) => [
    `@\t3600\tIN\tNS\t${host}.`,
    ...(isInZone(host) ? addresses : []).map(
      address => `${host}.\t3600\tIN\t${address.includes(':') ? 'AAAA' : 'A'}\t${address}`,
    ),
  ])
  if (hosts.length > 0)
    hosts.unshift('; At another provider, replace the following records by its NS records.')
  const removals = namesWithoutImplied(log).map(name => `; inxt: ${name} has no implied record`)
  return [`$ORIGIN ${log.id.domain}.`, ...lines, ...removals, ...impliedLines(implied), ...hosts, ''].join(
    '\n',
  )
}

/** An import skips these lines, because a claim of another site implies other records. */
function impliedLines(sets: readonly RecordSet[]): string[] {
  const lines = sets.flatMap(set => set.entries.map(entry => `; implied: ${entryLine(set, entry)}`))
  if (lines.length === 0) return []
  return [
    '; The claim implies the following records. To import them too, replace "implied" by "inxt".',
    ...lines,
  ]
}

/** Returns what another provider would answer differently. `shown` are the hosts that show the site of the claim. */
export function exportWarnings(
  sets: readonly RecordSet[],
  shown: readonly string[],
  subdomains: readonly string[] = [],
): string[] {
  const isSupplied = ({ type }: RecordSet): boolean => type === 'SITE' || type === 'ALIAS'
  const isChosen = (set: RecordSet): boolean => !isSupplied(set) && set.entries.some(isChosenPerQuery)
  const supplied = [...shown, ...sets.filter(isSupplied).map(({ name }) => name)].join(', ')
  const chosen = [...new Set(sets.filter(isChosen).map(({ name }) => name))].join(', ')
  return [
    supplied && `Edges supply the addresses of ${supplied}. Another provider needs records for these names.`,
    chosen &&
      `Edges choose among the servers of ${chosen}. Another provider returns them all, even the backups.`,
    subdomains.length > 0 &&
      `Edges delegate ${subdomains.join(', ')} themselves. Another provider needs NS and DS records for that.`,
  ].flatMap(warning => warning || [])
}

function servedSoa(data: string, count: number): string {
  const words = data.split(' ')
  return words.with(2, `${(Number(words[2]) + count) % 2 ** 32}`).join(' ')
}
