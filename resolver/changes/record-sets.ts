// The record sets of a zone as text, and their conversion from and to records.
//
// Two types exist only here. SITE names a site that the host shows, and ALIAS a host whose addresses it has.

import { Fault, isFault } from '../../base/fault.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { classes, parseType, types, typeText } from '../wire/codes.ts'
import { asciiName, foldCase, isWithin, type Name, nameText, parseName, rootName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import { parseData, type RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName, quoted, readable, syntaxError, Words } from '../wire/zone-file-words.ts'
import { textStrings } from '../zone/long-txt-strings.ts'
import { entriesOf } from '../zone/zone-file-entries.ts'
import type { Entry } from './change.ts'

export interface RecordSet {
  /** Relative to the domain, in lower case; `@` for the apex. */
  readonly name: string
  readonly type: string
  readonly entries: readonly Entry[]
}

/** `join` returns a flat string, which takes half the memory of a concatenation. */
export const setKey = ({ name, type }: Pick<RecordSet, 'name' | 'type'>): string => [name, type].join(' ')

/** Types that determine a host's addresses. */
export const addressKinds: readonly string[] = ['A', 'AAAA', 'ALIAS', 'CNAME', 'SITE']
/** Types with at most one record per name. */
export const singleTypes: readonly string[] = ['CNAME', 'DNAME', 'SITE', 'SOA']

/** Whether the edges make these records themselves: the NS set of the domain, and everything of DNSSEC but DS. */
export function isMadeByEdges({ name, type }: Pick<RecordSet, 'name' | 'type'>): boolean {
  const atApex = ['NS', 'DNSKEY', 'CDS', 'CDNSKEY', 'NSEC3PARAM', 'ZONEMD']
  return ['RRSIG', 'NSEC', 'NSEC3'].includes(type) || (name === '@' && atApex.includes(type))
}

/** Whether two entries are the same record. Names and hexadecimal digits are equal in any case. */
export function isSameData(type: string, a: string, b: string): boolean {
  return a === b || (type !== 'TXT' && a.length === b.length && a.toLowerCase() === b.toLowerCase())
}

export function isSameEntry(a: Entry, b: Entry): boolean {
  return a.data === b.data && a.ttlS === b.ttlS && choiceText(a) === choiceText(b)
}

/** Returns the entries of `entries` that `others` lacks. */
export function entriesBeyond(entries: readonly Entry[], others: readonly Entry[]): Entry[] {
  const byData = new Map(others.map(other => [other.data, other]))
  return entries.filter(entry => !byData.has(entry.data) || !isSameEntry(entry, byData.get(entry.data)!))
}

/** Applies the difference between `before` and `after` to `entries`. */
export function withDifference(
  entries: readonly Entry[],
  { before, after }: { readonly before: readonly Entry[]; readonly after: readonly Entry[] },
): Entry[] {
  const added = entriesBeyond(after, before)
  const gone = new Set([...entriesBeyond(before, after), ...added].map(({ data }) => data))
  return [...entries.filter(({ data }) => !gone.has(data)), ...added]
}

/** Describes how edges choose among the servers of a name. It is empty for an ordinary record. */
export function choiceText({ weight, check, isBackup, near, family }: Entry): string {
  const words = [
    family && `family=${family}`,
    weight !== undefined && `weight=${weight}`,
    check && `check=${check}`,
    near && `near=${near}`,
  ]
  return [...words, isBackup && 'backup'].filter(Boolean).join(' ')
}

/** Whether edges decide for each query if they answer with this server. */
export function isChosenPerQuery({ weight, check, isBackup, near }: Entry): boolean {
  return weight !== undefined || Boolean(check || isBackup || near)
}

/** Returns `name`, which lies in the zone `apex`, as a record set names it. */
export function relativeName(name: Name, apex: Name): string {
  if (name.length === apex.length) return '@'
  return nameText(foldCase(name.slice(0, name.length - apex.length) as Name)).slice(0, -1)
}

/** Reads a name that a person typed: `www`, `@` or `www.example.com`. Faults: input/invalid, name/invalid. */
export function typedName(typed: string, apex: Name): string {
  if (typed === '@') return typed
  const name = foldCase(parseName(typed))
  if (isWithin(name, apex)) return relativeName(name, apex)
  if (typed === '' || typed.endsWith('.') || /\s/.test(typed))
    throw new Fault('input/invalid', `${JSON.stringify(typed)} is not a name in ${nameText(apex)}`)
  return relativeName(absoluteName(typed, apex), apex)
}

/** Returns the usual spelling of a type. Fault input/invalid. */
export function typedType(typed: string): string {
  const word = typed.toUpperCase()
  if (word === 'SITE' || word === 'ALIAS') return word
  const type = parseType(word)
  if (type !== undefined && type !== 0 && type !== types.OPT && (type < 128 || type > 255))
    return typeText(type)
  throw new Fault('input/invalid', `${JSON.stringify(typed)} is not a record type`, {
    hint: 'Common types are A, AAAA, CNAME, MX, TXT, SRV, CAA, SITE and ALIAS.',
  })
}

/**
 * Reads data that a person typed. Text needs no quotes, and a host name with a dot needs none at its end. Fault
 * input/invalid.
 */
export function typedData(type: string, typed: string, apex: Name): string {
  try {
    if (type === 'SITE') return siteOf(asciiName(typed).toLowerCase())
    const bytes = Buffer.from(typed)
    const text = type === 'TXT' && !typed.startsWith('"') ? quoted(bytes) : bytes.toString('latin1')
    const hostOf = (raw: string): Name => {
      const host = asciiName(readable(raw))
      if (/^[\d.]+$/.test(host) && host !== '.') throw syntaxError(`${host} is an address, not a host name`)
      return absoluteName(host, host.includes('.') ? rootName : apex)
    }
    return dataText(parseText(type, text, hostOf), wireType(type))
  } catch (cause) {
    if (!isFault(cause)) throw cause
    const hint = 'Write the data as in a zone file, such as `10 mail.example.com` for MX.'
    throw new Fault('input/invalid', `${type} ${typed.slice(0, 100)}: ${cause.message}`, { cause, hint })
  }
}

function siteOf(label: string): string {
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label)) return label
  throw syntaxError('it must be the name of a site, without a suffix')
}

const wireType = (type: string): number => (type === 'ALIAS' ? types.CNAME : parseType(type)!)

function parseText(type: string, text: string, names: ConstructorParameters<typeof Words>[1]): RecordData {
  const [first, ...others] = entriesOf(text, ({ message }) => {
    throw syntaxError(message)
  })
  if (others.length > 0) throw syntaxError('the data has several lines')
  const all = first?.words ?? []
  const words = new Words(type === 'TXT' ? textStrings(all, () => {}) : all, names)
  const data = parseData(words, wireType(type))
  words.end()
  return data
}

/** An entry stays the same object through many versions of its zone. */
const parsed = new WeakMap<Entry, RecordData>()

/** Returns the data of an entry of any type but SITE. An ALIAS has that of a CNAME. Throws a Fault. */
export function dataOfEntry(type: string, entry: Entry): RecordData {
  let data = parsed.get(entry)
  if (data === undefined) parsed.set(entry, (data = parseText(type, entry.data, rootName)))
  return data
}

/** Throws a Fault unless name, type and data are valid and have their usual spelling. */
export function requireWellFormed({ name, type, entries }: RecordSet, apex: Name): void {
  const owner = absoluteName(name, apex)
  if (!isWithin(owner, apex) || relativeName(owner, apex) !== name || typedType(type) !== type)
    throw new Fault('bytes/malformed', `${setKey({ name, type })} is not a name and type of the zone`)
  for (const entry of entries) {
    if (type === 'SITE') siteOf(entry.data)
    else parseText(type, entry.data, rootName)
  }
}

/** Returns no records for SITE and ALIAS. */
export function recordsOfSet({ name, type, entries }: RecordSet, apex: Name): ResourceRecord[] {
  const code = parseType(type)
  if (code === undefined) return []
  const owner = absoluteName(name, apex)
  return entries.map(entry => {
    return { name: owner, type: code, class: classes.IN, ttlS: entry.ttlS, data: dataOfEntry(type, entry) }
  })
}

/** Groups records into sets. Records outside the zone and repeated ones are left out. */
export function setsOfRecords(records: readonly ResourceRecord[], apex: Name): RecordSet[] {
  return runToEnd(setsInSteps(records, apex))
}

export function* setsInSteps(records: readonly ResourceRecord[], apex: Name): Work<RecordSet[]> {
  const rows = new Map<string, RecordSet[]>()
  for (const { name, type, ttlS, data } of records) {
    yield
    if (!isWithin(foldCase(name), apex)) continue
    const row = {
      name: relativeName(name, apex),
      type: typeText(type),
      entries: [{ ttlS, data: dataText(data, type) }],
    }
    const others = rows.get(setKey(row))
    if (others === undefined) rows.set(setKey(row), [row])
    else others.push(row)
  }
  const sets: RecordSet[] = []
  for (const same of rows.values()) {
    sets.push(...joinedSets(same))
    yield
  }
  return sets
}

/** Joins the sets of the same name and type. */
export function joinedSets(sets: readonly RecordSet[]): RecordSet[] {
  return [...Map.groupBy(sets, setKey).values()].map(same => {
    const entries = new Map(same.flatMap(set => set.entries).map(entry => [entry.data, entry]))
    return { name: same[0]!.name, type: same[0]!.type, entries: [...entries.values()] }
  })
}

/** Returns a line such as `www 300 A 192.0.2.1 ; weight=3`. */
export function entryLine({ name, type }: Pick<RecordSet, 'name' | 'type'>, entry: Entry): string {
  const choice = choiceText(entry)
  return `${name} ${entry.ttlS} ${type} ${entry.data}${choice === '' ? '' : ` ; ${choice}`}`
}
