// Zone files (RFC 1035 §5, `$TTL` of RFC 2308 §4, `$GENERATE` of BIND): parser and writer.
//
// The parser accepts what other servers and providers write, and notes what it changed or ignored. All errors are
// reported at once, with line and column; a zone with an error is rejected. Output is canonical: one record per line,
// absolute names, nothing inherited, so that two files of the same zone are identical.

import { Fault, isFault } from '../../base/fault.ts'
import { classes, parseClass, parseType, types, typeText } from '../wire/codes.ts'
import { secondsOf } from '../wire/fields.ts'
import { asciiName, canonicalKey, foldCase, type Name, nameText, parseName, rootName } from '../wire/name.ts'
import { recordText } from '../wire/presentation.ts'
import { canonicalData, parseData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import {
  absoluteName,
  readable,
  shown,
  stringOctets,
  syntaxError,
  type Word,
  Words,
} from '../wire/zone-file-words.ts'
import { checkZone } from './check-zone.ts'
import { readGenerate } from './generate-directive.ts'
import { textStrings } from './long-txt-strings.ts'
import { coveredBy } from './rrset.ts'
import { decodeZoneText, isLegacyText } from './zone-file-encoding.ts'
import { type Diagnostic, entriesOf, type Position } from './zone-file-entries.ts'
import { zoneLimits } from './zone-limits.ts'

export interface MasterFile {
  readonly records: readonly ResourceRecord[]
  /** Start position of each record. */
  readonly positions: readonly Position[]
  /** In file order. */
  readonly errors: readonly Diagnostic[]
  /** What was changed or ignored. */
  readonly notes: readonly Diagnostic[]
}

export interface IncludedText {
  readonly file: string
  /** One character per octet. */
  readonly text: string
}

export interface MasterOptions {
  /** Origin of relative names, until `$ORIGIN` changes it. */
  readonly origin: Name
  /** File name for messages. */
  readonly file?: string | undefined
  /** TTL for records without one, until `$TTL` changes it. */
  readonly defaultTtlS?: number
  /** Reads the file `path` that `from` includes. Without it, `$INCLUDE` is an error. May throw a Fault. */
  readonly include?: (path: string, from: string | undefined) => IncludedText
  /** Two million by default. */
  readonly recordsMax?: number
  /** Errors after which parsing stops; 100 by default. */
  readonly errorsMax?: number
}

const defaultErrorsMax = 100

/** RFC 2181 §8: a TTL has 31 bits. */
const ttlMaxS = 2 ** 31 - 1

/** Parses `text`, which has one character per octet of the file (`latin1`). Never throws a Fault. */
export function readMaster(text: string, options: MasterOptions): MasterFile {
  const reader = new MasterReader(options)
  reader.read(text, options.file, 0)
  return reader
}

const addressesInstead = 'write the A and AAAA records of its target instead'
/** Pseudo-types that do not exist in DNS. */
const foreign: Readonly<Record<string, string>> = {
  WINS: 'only Windows DNS has it',
  WINSR: 'only Windows DNS has it',
  'WINS-R': 'only Windows DNS has it',
  AWS: addressesInstead,
  ALIAS: addressesInstead,
  ANAME: addressesInstead,
  LUA: 'only PowerDNS has it',
}
/** Marker that Windows DNS writes before the TTL of a dynamically registered record. */
const agePattern = /^\[(AGE|AGING):[0-9]+\]$/i

export class MasterReader implements MasterFile {
  readonly records: ResourceRecord[] = []
  readonly positions: Position[] = []
  readonly errors: Diagnostic[] = []
  readonly notes: Diagnostic[] = []
  /** Changed by `$ORIGIN`. */
  origin: Name
  private readonly options: MasterOptions
  private readonly recordsMax: number
  private readonly errorsMax: number
  private file: string | undefined
  private owner: Name | undefined
  /** Set by `$TTL`. */
  private defaultTtlS: number | undefined
  /** Last explicit TTL of a record (RFC 1035 §5.1). */
  private lastTtlS: number | undefined
  /** Whether the file writes names of the zone without their trailing dot. */
  private omitsDots = false
  /** In lower case, without the trailing dot. */
  private readonly apexText: string
  /** Usage counted against `zoneLimits`. */
  private readonly used = { textBytes: 0, includes: 0, generated: 0, generatedBytes: 0 }

  constructor(options: MasterOptions) {
    this.options = options
    this.origin = options.origin
    this.apexText = nameText(options.origin).slice(0, -1).toLowerCase()
    this.recordsMax = options.recordsMax ?? zoneLimits.recordsMax
    this.errorsMax = options.errorsMax ?? defaultErrorsMax
    this.defaultTtlS = options.defaultTtlS
  }

  read(text: string, file: string | undefined, depth: number): void {
    const outer = this.file
    this.file = file
    const report = (diagnostic: Diagnostic): void => void this.errors.push({ ...diagnostic, file })
    try {
      this.used.textBytes += text.length
      const decoded = decodeZoneText(text)
      if (isLegacyText(decoded)) {
        this.note(
          { raw: '', line: 1, column: 1 },
          'the file is not in UTF-8; its text is served octet for octet',
        )
      }
      for (const entry of entriesOf(decoded, report)) {
        if (this.errors.length >= this.errorsMax || this.records.length > this.recordsMax) break
        if (entry.words.length === 0) continue
        const words = new Words(entry.words, raw => this.nameOf(raw, entry.words[0]!))
        try {
          if (entry.words[0]!.raw.startsWith('$')) this.control(words, entry.words, depth)
          else this.addRecord(words, entry.words[0]!, entry.indented)
        } catch (error) {
          if (!isFault(error)) throw error
          const { line, column } = words.last ?? entry.words[0]!
          report({ line, column, message: error.message })
          if (this.records.length >= this.recordsMax) break
        }
      }
    } catch (error) {
      if (!isFault(error)) throw error
      report({ line: 1, column: 1, message: error.message })
    }
    this.errors.splice(this.errorsMax)
    this.file = outer
  }

  /** Parses the next whole entries of a file, and keeps none of the results. Positions are within `text`. */
  readPart(text: string): MasterFile {
    this.read(text, this.options.file, 0)
    const { records, positions, errors, notes } = this
    return {
      records: records.splice(0),
      positions: positions.splice(0),
      errors: errors.splice(0),
      notes: notes.splice(0),
    }
  }

  private note({ line, column }: Word, message: string): void {
    if (this.notes.length < this.errorsMax) this.notes.push({ file: this.file, line, column, message })
  }

  private control(words: Words, all: readonly Word[], depth: number): void {
    const directive = words.next('').toUpperCase()
    switch (directive) {
      case '$ORIGIN':
        this.origin = this.originOf(words)
        break
      case '$TTL':
        this.defaultTtlS = ttlOf(words.next('a TTL'))
        break
      case '$INCLUDE':
        this.include(words, depth)
        return
      case '$GENERATE':
        this.generate(all[0]!, all.slice(1))
        return
      default:
        throw syntaxError(`not a directive: ${shown(directive)}`)
    }
    words.end()
  }

  private generate(directive: Word, words: readonly Word[]): void {
    const { generatedMax, generatedBytesMax } = zoneLimits
    const { count, bytesMax, records } = readGenerate(words)
    const total = this.used.generated + count
    if (total > generatedMax)
      throw syntaxError(`$GENERATE would make ${total} records in this zone; the limit is ${generatedMax}`)
    if (this.used.generatedBytes + bytesMax > generatedBytesMax)
      throw syntaxError(`$GENERATE would make more than ${generatedBytesMax} characters in this zone`)
    this.used.generated = total
    this.used.generatedBytes += bytesMax
    for (const record of records())
      this.addRecord(new Words(record, raw => this.nameOf(raw, directive)), directive, false)
  }

  private originOf(words: Words): Name {
    if (!this.isApexWithoutDot(words.peek() ?? '')) return words.name('the origin')
    words.next('the origin')
    this.note(words.last!, 'the origin has no trailing dot, but is read as the name of the zone')
    return this.options.origin
  }

  private include(words: Words, depth: number): void {
    const { include } = this.options
    if (include === undefined)
      throw syntaxError('$INCLUDE needs a file on this machine: insert its text instead')
    const { includeDepthMax, includesMax, textBytesMax } = zoneLimits
    if (depth >= includeDepthMax) throw syntaxError(`more than ${includeDepthMax} files include each other`)
    if (++this.used.includes > includesMax)
      throw syntaxError(`the zone has more than ${includesMax} $INCLUDE`)
    const tooLarge = `the zone and its included files have more than ${textBytesMax} octets`
    if (this.used.textBytes > textBytesMax) throw syntaxError(tooLarge)
    const path = Buffer.from(stringOctets(words.next('a file name'))).toString()
    const { origin, owner } = this
    const inner = words.left > 0 ? words.name('an origin') : origin
    words.end()
    const { text, file } = include(path, this.file)
    if (this.used.textBytes + text.length > textBytesMax) {
      this.used.textBytes += text.length
      throw syntaxError(tooLarge)
    }
    this.origin = inner
    this.read(text, file, depth + 1)
    // RFC 1035 §5.1: an included file changes neither the origin nor the owner of this one.
    Object.assign(this, { origin, owner })
  }

  private addRecord(words: Words, first: Word, isIndented: boolean): void {
    const raw = isIndented ? undefined : words.next('an owner')
    let name = raw === undefined ? this.owner : this.nameOf(raw, first)
    if (name === undefined) throw syntaxError('the first record must name its owner')
    const head = readHead(words)
    if ('ignored' in head) {
      this.note(first, head.ignored)
      return
    }
    const { type, ttlS: ownTtlS } = head
    if (type === types.SOA && raw !== undefined && this.isApexWithoutDot(raw)) {
      this.note(first, `${shown(raw)} has no trailing dot, but is read as the name of the zone`)
      this.omitsDots = true
      name = this.options.origin
    }
    this.owner = name
    if (ownTtlS !== undefined) this.lastTtlS = ownTtlS
    const data = parseData(type === types.TXT ? this.textOf(words) : words, type)
    // Before RFC 2308 there was no `$TTL`, and the minimum of the SOA was the default. Windows DNS still relies on it.
    if (data.kind === 'authority' && this.lastTtlS === undefined) this.defaultTtlS ??= data.negativeS
    const ttlS = ownTtlS ?? this.defaultTtlS ?? this.lastTtlS
    if (ttlS === undefined) throw syntaxError('no TTL: add one to the record, or $TTL to the file')
    if (this.records.length >= this.recordsMax) throw syntaxError(`more than ${this.recordsMax} records`)
    this.records.push({ name, type, class: classes.IN, ttlS, data })
    this.positions.push({ file: this.file, line: first.line })
  }

  private textOf(words: Words): Words {
    return new Words(
      textStrings(words.rest(), (word, message) => this.note(word, message)),
      rootName,
    )
  }

  /** Returns whether `raw` is the name of the zone without its closing dot, which other parsers would repeat. */
  private isApexWithoutDot(raw: string): boolean {
    const apex = this.options.origin
    if (apex === rootName || this.origin === rootName || raw.endsWith('.')) return false
    return foldCase(parseName(raw)) === foldCase(apex)
  }

  private nameOf(raw: string, word: Word): Name {
    let text = /[\x80-\xff]/.test(raw) ? asciiName(readable(raw)) : raw
    if (text !== raw) this.note(word, `${shown(raw)} is written as ${text}, the name that resolvers ask for`)
    if (text.startsWith('\\052') && (text.length === 4 || text[4] === '.')) {
      this.note(word, `${shown(raw)} is read as a wildcard: Amazon Route 53 writes * as \\052`)
      text = `*${text.slice(4)}`
    }
    if (text.endsWith('.@') && !text.endsWith('\\.@')) {
      this.note(word, `${shown(raw)} is read without .@, which GoDaddy writes for the name of the zone`)
      text = text.slice(0, -2)
    }
    const isAbsolute = this.omitsDots && `.${text.toLowerCase()}`.endsWith(`.${this.apexText}`)
    return absoluteName(isAbsolute ? `${text}.` : text, this.origin)
  }
}

function ttlOf(raw: string): number {
  const ttlS = secondsOf(raw)
  if (ttlS === undefined || ttlS > ttlMaxS)
    throw syntaxError(`a TTL must be a number of seconds up to 2^31 − 1, not ${shown(raw)}`)
  return ttlS
}

/** Reads TTL and class, in any order and each at most once, then the type. */
function readHead(words: Words): { ttlS: number | undefined; type: number } | { ignored: string } {
  let ttlS: number | undefined
  let classSeen = false
  for (;;) {
    const raw = words.next('a type')
    const code = parseClass(raw)
    if (agePattern.test(raw)) continue
    if (ttlS === undefined && /^[0-9]/.test(raw)) ttlS = ttlOf(raw)
    else if (parseType((code === classes.ANY ? words.peek() : raw) ?? '') === types.TSIG)
      return { ignored: 'the signature of a transfer (TSIG) is ignored' }
    else if (code !== undefined && code !== classes.ANY && !classSeen) {
      if (code !== classes.IN) throw syntaxError(`only class IN is supported, not ${shown(raw)}`)
      classSeen = true
    } else {
      const type = parseType(raw)
      const reason = foreign[raw.toUpperCase()]
      if (reason !== undefined) return { ignored: `the ${shown(raw)} record is ignored: ${reason}` }
      if (type === undefined) throw syntaxError(`not a type: ${shown(raw)}`)
      if (type === 0 || type === types.OPT || (type >= 128 && type <= 255)) {
        throw syntaxError(`${typeText(type)} is not allowed in zone files`)
      }
      return { ttlS, type }
    }
  }
}

export interface ZoneRecords {
  readonly records: readonly ResourceRecord[]
  /** Likely mistakes, and what was changed or ignored. */
  readonly warnings: readonly Diagnostic[]
}

type ZoneOptions = Omit<MasterOptions, 'origin'>

/**
 * Parses the zone `apex` (in any case) from `text`, which has one character per octet. Throws Fault `config/invalid`
 * with a line `FILE:LINE:COLUMN: WHAT` for each error of the file and of the zone, up to `errorsMax`.
 */
export function readZone(text: string, apex: Name, options: ZoneOptions = {}): ZoneRecords {
  const { errorsMax = defaultErrorsMax } = options
  const file = readMaster(text, { ...options, origin: apex })
  const { errors, warnings, ignored } = checkZone({ ...file, isWhole: file.errors.length === 0 }, apex)
  const all = inFileOrder([...file.errors, ...errors].map(one => ({ file: options.file, ...one })))
  if (all.length > 0) {
    const more = all.length > errorsMax ? [`and ${all.length - errorsMax} more`] : []
    const lines = all.slice(0, errorsMax).map(diagnosticText)
    throw new Fault('config/invalid', [...lines, ...more].join('\n'))
  }
  const records = ignored.size === 0 ? file.records : file.records.filter(record => !ignored.has(record))
  return { records, warnings: [...file.notes, ...warnings] }
}

function inFileOrder(diagnostics: readonly Diagnostic[]): Diagnostic[] {
  const ranks = new Map([...new Set(diagnostics.map(({ file }) => file))].map((file, i) => [file, i]))
  const rank = ({ file }: Diagnostic): number => ranks.get(file)!
  return diagnostics.toSorted((a, b) => rank(a) - rank(b) || a.line - b.line || a.column - b.column)
}

/** Returns a line such as `example.zone:12:7: not a type: "AAA"`. */
export function diagnosticText({ file, line, column, message }: Diagnostic): string {
  return `${file === undefined ? '' : `${file}:`}${line}:${column}: ${message}`
}

/** Writes the canonical zone file: SOA first, then by name, type and data (RFC 4034 §6). */
export function masterText(records: readonly ResourceRecord[]): string {
  const rank = ({ type, data }: ResourceRecord): number =>
    type === types.RRSIG ? 2 * coveredBy(data) + 1 : 2 * type
  const rows = records.map(record => ({ record, key: canonicalKey(record.name), rank: rank(record) }))
  const soa = rows.find(({ record }) => record.type === types.SOA)
  rows.sort((a, b) => {
    if (a.key !== b.key) return a.key < b.key ? -1 : 1
    const first = (row: typeof a): number =>
      row.key === soa?.key && row.rank >>> 1 === types.SOA ? row.rank - 100 : row.rank
    if (a.rank !== b.rank) return first(a) - first(b)
    return Buffer.compare(
      canonicalData(a.record.data, a.record.type),
      canonicalData(b.record.data, b.record.type),
    )
  })
  return rows.map(({ record }) => `${recordText(record)}\n`).join('')
}
