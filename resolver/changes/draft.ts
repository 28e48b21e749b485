// A change in the making: commands, RFC 2136, transfers and imports all edit a draft, and then sign it.

import { Fault } from '../../base/fault.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { dataOctets } from '../wire/rdata.ts'
import { zoneLimits } from '../zone/zone-limits.ts'
import {
  type Change,
  type ChangeBody,
  changeText,
  commonSeries,
  type Entry,
  idOf,
  readChange,
  seriesOf,
  signedWrite,
  type Write,
} from './change.ts'
import type { Author } from './change-key.ts'
import type { ChangeLog } from './change-log.ts'
import { type CompactionTerms, compactionOf } from './compaction.ts'
import { latestStamps } from './merge-writes.ts'
import { dropOverrides, hostTypes, isOverrideSet, overrideLine } from './overrides.ts'
import {
  addressKinds,
  dataOfEntry,
  entriesBeyond,
  entryLine,
  isChosenPerQuery,
  isMadeByEdges,
  isSameData,
  type RecordSet,
  setKey,
  singleTypes,
} from './record-sets.ts'
import { changeBytesMax, type SignedChange } from './signed-change.ts'

/** Optional parts of a change besides its records. */
export type Extras = {
  -readonly [Key in Exclude<
    keyof ChangeBody,
    'version' | 'sequence' | 'at' | 'by' | 'certificate' | 'via' | 'note' | 'writes'
  >]?: ChangeBody[Key]
}

export interface Signature {
  readonly author: Author
  readonly note: string
  readonly date: number
  /** Stamps of attempts that an edge refused, so that it cannot apply them later. */
  readonly abandoned?: readonly string[]
}

type Unsigned = Omit<Signature, 'author'> & { readonly author: Omit<Author, 'sign'> }

/** Maximum number of health-checked servers per domain. */
export const checkedMax = 32
/** Octets before a record's data in a message. */
const recordHeadBytes = 12
/** Small enough for an edge to parse in a few milliseconds. */
const partBytes = 512 * 1024
const besideAlias = ['CNAME', 'RRSIG', 'NSEC', 'KEY']

export class Draft {
  readonly log: ChangeLog
  readonly extras: Extras = {}
  readonly #edited = new Map<string, RecordSet & { readonly isWhole: boolean }>()
  #isTransfer = false
  #setsNameServers = false

  constructor(log: ChangeLog) {
    this.log = log
  }

  get apex(): ChangeLog['apex'] {
    return this.log.apex
  }

  get settings(): ChangeLog['settings'] {
    return { ...this.log.settings, ...this.extras }
  }

  entriesOf(name: string, type: string): readonly Entry[] {
    return this.#edited.get(setKey({ name, type }))?.entries ?? this.log.entriesOf(name, type)
  }

  /** Returns the sets that have records after the change. */
  recordSets(): RecordSet[] {
    const all = new Map<string, RecordSet>(this.log.recordSets().map(set => [setKey(set), set]))
    for (const [key, set] of this.#edited) all.set(key, set)
    return [...all.values()].filter(set => set.entries.length > 0 && !isOverrideSet(set))
  }

  typesAt(name: string): string[] {
    const edited = [...this.#edited.values()].filter(set => set.name === name)
    return this.#typesAt(name, edited)
  }

  #typesAt(name: string, edited: readonly Pick<RecordSet, 'type'>[]): string[] {
    const types = new Set([...this.log.names.setsAt(name), ...edited].map(({ type }) => type))
    return [...types].filter(type => {
      const entries = this.entriesOf(name, type)
      return entries.length > 0 && !isOverrideSet({ type, entries })
    })
  }

  /** The other records of the set get the TTL of the new one (RFC 2181 §5.2). */
  add(name: string, type: string, entry: Entry): void {
    const others = this.entriesOf(name, type).filter(({ data }) => !isSameData(type, data, entry.data))
    this.edit({ name, type, entries: [...others.map(other => ({ ...other, ttlS: entry.ttlS })), entry] })
  }

  remove(name: string, type: string, data: string): void {
    const entries = this.entriesOf(name, type).filter(entry => !isSameData(type, entry.data, data))
    this.edit({ name, type, entries })
  }

  /** Gives a set these entries. Records that a concurrent change adds stay. */
  edit(set: RecordSet): void {
    const isWhole = this.#edited.get(setKey(set))?.isWhole ?? singleTypes.includes(set.type)
    this.#put(set, isWhole)
  }

  replace(set: RecordSet): void {
    this.#put(set, true)
  }

  /** A host that gets a site or an ALIAS gets all its records, whatever a tool had deleted of the earlier ones. */
  #put(set: RecordSet, isWhole: boolean): void {
    const { name, type, entries } = set
    const isNew = ({ data }: Entry): boolean => !this.log.entriesOf(name, type).some(old => old.data === data)
    if ((type === 'SITE' || type === 'ALIAS') && entries.some(isNew))
      dropOverrides(this, name, ({ kind, type }) => kind !== 'implied' && hostTypes.includes(type))
    this.#edited.set(setKey(set), { ...set, isWhole })
  }

  /** Gives the zone an NS set that does not follow its parent. Without entries, the set follows the parent again. */
  replaceNameServers(entries: readonly Entry[]): void {
    this.#setsNameServers = true
    this.replace({ name: '@', type: 'NS', entries })
  }

  replaceAll(sets: readonly RecordSet[]): void {
    for (const { name, type } of this.recordSets()) this.replace({ name, type, entries: [] })
    for (const set of sets) this.replace(set)
  }

  /** Takes the zone of a primary server as it is, with its NS set and signatures. */
  *transfer(sets: readonly RecordSet[]): Work<void> {
    this.#isTransfer = true
    for (const set of this.log.names.overrides.values()) this.replace({ ...set, entries: [] })
    for (const own of this.log.names.all.values()) {
      for (const { name, type } of own) this.replace({ name, type, entries: [] })
      yield
    }
    for (const set of sets) {
      this.replace(set)
      yield
    }
  }

  /** Returns the sets that differ from those of the log. */
  writes(): Write[] {
    return runToEnd(this.#writes([]))
  }

  *#writes(abandoned: readonly string[], series = commonSeries): Work<Write[]> {
    const writes: Write[] = []
    for (const { name, type, entries: after, isWhole } of this.#edited.values()) {
      yield
      const before = this.log.entriesOf(name, type)
      if (before.length === after.length && entriesBeyond(after, before).length === 0) continue
      const seen = latestStamps([...this.log.stampsOf({ name, type }), ...abandoned])
      const over = series === commonSeries ? [] : this.log.overOf({ name, type }, series)
      writes.push({
        name,
        type,
        before,
        after,
        seen,
        ...(isWhole && { isWhole }),
        ...(over.length > 0 && { over }),
      })
    }
    return writes
  }

  /** Throws Fault `input/invalid` unless the records form a zone that edges can serve. */
  requireValid(): void {
    runToEnd(this.#requireValid(this.writes()))
  }

  *#requireValid(writes: readonly Write[]): Work<void> {
    if (writes.length === 0) return
    this.#requireEditable()
    const byName = yield* writesByName(writes)
    for (const { name, type, after } of writes.filter(({ after }) => after.length > 0)) {
      if (isOverrideSet({ type, entries: after })) continue
      const mayBeStored = this.#isTransfer || (type === 'NS' && (this.#setsNameServers || this.extras.undoes))
      if (!mayBeStored && isMadeByEdges({ name, type }))
        throw invalid(`the edges generate ${name} ${type} themselves`, 'The NS set follows the registrar.')
      const problem =
        setProblem({ name, type, entries: after }) ??
        nameProblem(name, this.#typesAt(name, byName.get(name)!))
      if (problem !== undefined) throw problem
      yield
    }
    const { names } = this.log
    const known = names.marked('check').flatMap(name => names.setsAt(name).flatMap(({ entries }) => entries))
    const checksOf = (entries: readonly Entry[] = []): number => entries.filter(({ check }) => check).length
    const added = writes.reduce((sum, { before, after }) => sum + checksOf(after) - checksOf(before), 0)
    if (checksOf(known) + added > checkedMax)
      throw invalid(`a domain may have ${checkedMax} records with a health check`, 'Remove one first.')
  }

  #requireEditable(): void {
    const { domain } = this.log.id
    const { published, primary } = this.settings
    if (published) {
      const hint = `Edit that file and publish it again, or move it in: inxt domain import ${domain} FILE`
      throw invalid(`${domain} is served from a published zone file`, hint)
    }
    if (primary && !this.#isTransfer)
      throw invalid(`the records of ${domain} come from ${primary.address}`, 'Change them at that server.')
    if (this.entriesOf('@', 'SOA').length === 0)
      throw invalid(
        `${domain} would have no SOA record`,
        `Its owner begins with: inxt domain import ${domain}`,
      )
  }

  /** Returns undefined if nothing changes. Faults: input/invalid, access/denied, bytes/too-large. */
  async sign(signature: Signature): Promise<Change | undefined> {
    const body = runToEnd(this.body(signature))
    return body === undefined ? undefined : readChange(await this.signBody(body, signature.author))
  }

  /** Returns the text to sign, or undefined if nothing changes. Faults: input/invalid, access/denied. */
  *body(signature: Unsigned): Work<string | undefined> {
    const writes = yield* this.#writesToSign(signature)
    return writes && this.#bodyOf(signature, writes, 0, this.extras)
  }

  /**
   * Returns the texts to sign, in the order in which edges must get them. There are several only if the change is
   * too large for one. Faults: input/invalid, access/denied.
   */
  *bodies(signature: Unsigned): Work<string[]> {
    const writes = yield* this.#writesToSign(signature)
    if (writes === undefined) return []
    const { parts, bytes } = yield* partsOf(writes)
    if (bytes <= changeBytesMax || this.extras.isComplete) {
      const whole = this.#bodyOf(signature, writes, 0, this.extras)
      if (whole.length <= changeBytesMax || this.extras.isComplete) return [whole]
    }
    const bodies: string[] = []
    for (const [i, part] of parts.entries()) {
      const note = `${signature.note.slice(0, 170)} (part ${i + 1} of ${parts.length})`
      bodies.push(this.#bodyOf({ ...signature, note }, part, i, i === parts.length - 1 ? this.extras : {}))
      yield
    }
    return bodies
  }

  /** Returns the text to sign if it is time for a key to compact the log. It has no edit of the draft. */
  *compactionBody(
    author: Unsigned['author'],
    terms: CompactionTerms,
    date: number,
  ): Work<string | undefined> {
    const series = seriesOf(author)
    const found = series === commonSeries ? undefined : yield* compactionOf(this.log, series, terms, date)
    if (found === undefined) return undefined
    return this.#bodyOf({ author, note: 'compaction', date }, found.writes, 0, {
      compaction: found.compaction,
    })
  }

  async signBody(body: string, author: Author): Promise<SignedChange> {
    return { body, signature: await author.sign(changeText(this.log.id, idOf(body))) }
  }

  *#writesToSign({ author, abandoned = [] }: Unsigned): Work<Write[] | undefined> {
    const { extras } = this
    if (extras.undoes !== undefined) this.#keepSerial()
    const changed = yield* this.#writes(abandoned, seriesOf(author))
    yield* this.#requireValid(changed)
    if (changed.length === 0 && Object.keys(extras).every(key => key === 'isComplete')) return undefined
    return extras.isComplete ? [...changed, ...this.#unchanged(changed, abandoned)] : changed
  }

  /** Secondaries ignore a zone whose serial has gone back. */
  #keepSerial(): void {
    const [present] = this.log.entriesOf('@', 'SOA')
    const [undone] = this.entriesOf('@', 'SOA')
    if (present === undefined || undone === undefined) return
    const data = undone.data.split(' ').with(2, present.data.split(' ')[2]!).join(' ')
    this.replace({ name: '@', type: 'SOA', entries: [{ ...undone, data }] })
  }

  #bodyOf({ author, note, date }: Unsigned, writes: readonly Write[], part: number, extras: Extras): string {
    const { log } = this
    const { by, certificate, via } = author
    const sequence = log.count + 1 + part
    const content = { version: 1, sequence, at: date, by, certificate, via, note, writes, ...extras } as const
    const body = JSON.stringify({ ...content, writes: writes.map(signedWrite) })
    const refusal = log.refusalOf({ ...content, id: idOf(body) })
    if (refusal !== undefined) throw keyRefused(refusal, log.id.domain)
    return body
  }

  #unchanged(changed: readonly Write[], abandoned: readonly string[]): Write[] {
    const keys = new Set(changed.map(setKey))
    return this.log
      .recordSets()
      .filter(set => !keys.has(setKey(set)))
      .map(({ name, type, entries }) => ({
        name,
        type,
        after: entries,
        isWhole: true,
        seen: latestStamps([...this.log.stampsOf({ name, type }), ...abandoned]),
      }))
  }
}

/**
 * The writes to one name stay together. Names are removed after others were added. The apex comes last, because its
 * SOA makes edges serve a new zone.
 */
function* partsOf(writes: readonly Write[]): Work<{ parts: Write[][]; bytes: number }> {
  const ranks: [Write[][], Write[][], Write[][]] = [[], [], []]
  for (const [name, own] of yield* writesByName(writes))
    ranks[name === '@' ? 2 : own.every(({ after }) => after.length === 0) ? 1 : 0].push(own)
  const parts: Write[][] = [[]]
  let bytes = 0
  let lastBytes = 0
  for (const own of ranks.flat()) {
    const { length } = JSON.stringify(own)
    if (lastBytes > 0 && lastBytes + length > partBytes) {
      parts.push([])
      lastBytes = 0
    }
    parts.at(-1)!.push(...own)
    lastBytes += length
    bytes += length - 1
    yield
  }
  return { parts, bytes }
}

function* writesByName(writes: readonly Write[]): Work<Map<string, Write[]>> {
  const byName = new Map<string, Write[]>()
  for (const write of writes) {
    const others = byName.get(write.name)
    if (others === undefined) byName.set(write.name, [write])
    else others.push(write)
    yield
  }
  return byName
}

export function keyRefused(why: string, domain: string): Fault {
  return new Fault('access/denied', why, {
    meaning: 'A key changes only the names and types that the owner allowed.',
    hint: `\`inxt key dns list ${domain}\` shows what each key may change.`,
  })
}

/** Returns the lines of a change: `-` before each removed record, and `+` before each added one. */
export function differenceLines(writes: readonly Write[]): string[] {
  return writes.flatMap(write => {
    const { after, before = after } = write
    const lineOf = (entry: Entry, isAdded: boolean): string =>
      isOverrideSet({ type: write.type, entries: [entry] })
        ? overrideLine(write.name, entry, isAdded)
        : `${isAdded ? '+' : '-'} ${entryLine(write, entry)}`
    return [
      ...entriesBeyond(before, after).map(entry => lineOf(entry, false)),
      ...entriesBeyond(after, before).map(entry => lineOf(entry, true)),
    ]
  })
}

function invalid(what: string, hint: string): Fault {
  return new Fault('input/invalid', what, { meaning: 'The records were not changed.', hint })
}

const replaceHint = 'Replace the existing record instead. `inxt domain dns set` does that in one step.'

function setProblem({ name, type, entries }: RecordSet): Fault | undefined {
  if (type === 'SOA' && name !== '@')
    return invalid(`${name} cannot have an SOA record`, 'Delegate it with NS.')
  if (singleTypes.includes(type) && entries.length > 1)
    return invalid(`the name ${name} can have only one ${type} record`, replaceHint)
  if (!['A', 'AAAA', 'ALIAS'].includes(type) && entries.some(isChosenPerQuery))
    return invalid(
      `${name} ${type} cannot have weights, checks or locations`,
      'Use A, AAAA or ALIAS records.',
    )
  if (type !== 'ALIAS' && entries.some(({ family }) => family))
    return invalid(`${name} ${type} cannot be limited to an address family`, 'Only an ALIAS can.')
  if (type === 'SITE') return undefined
  const sizes = entries.map(entry => recordHeadBytes + dataOctets(dataOfEntry(type, entry)).length)
  if (sizes.reduce((sum, size) => sum + size) <= zoneLimits.setBytesMax) return undefined
  return invalid(`the records of ${name} ${type} do not fit into an answer`, 'Use fewer or shorter records.')
}

function nameProblem(name: string, types: readonly string[]): Fault | undefined {
  if (types.includes('CNAME')) {
    if (name === '@') return invalid('the domain itself cannot have a CNAME record', 'Use the type ALIAS.')
    const other = types.find(type => !besideAlias.includes(type))
    const hint = addressKinds.includes(other ?? '') ? replaceHint : 'Remove one of them, or use ALIAS.'
    if (other !== undefined) return invalid(`the name ${name} would have CNAME and ${other} records`, hint)
  }
  const other = types.includes('SITE') ? types.find(type => ['A', 'AAAA', 'ALIAS'].includes(type)) : undefined
  if (other === undefined) return undefined
  return invalid(`the name ${name} would have SITE and ${other} records`, replaceHint)
}
