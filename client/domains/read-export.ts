// Reads a DNS provider's export: a zone file of BIND, Cloudflare, DNSimple or cli53, or a format of export-formats.ts.
//
// Providers have features that DNS lacks, and write them as types or comments of their own. Each becomes its closest
// equivalent here, and everything that differs afterwards is listed.

import { Fault, isFault } from '../../base/fault.ts'
import { checkOptionNames, checkText, readCheck } from '../../base/health-checks/check-definition.ts'
import { listed } from '../../base/text/counted.ts'
import type { Entry } from '../../resolver/changes/change.ts'
import {
  choiceText,
  isMadeByEdges,
  joinedSets,
  type RecordSet,
  setKey,
  setsOfRecords,
  typedData,
  typedName,
} from '../../resolver/changes/record-sets.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, type Name, nameText } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { checkZone } from '../../resolver/zone/check-zone.ts'
import {
  diagnosticText,
  type IncludedText,
  type MasterFile,
  readMaster,
} from '../../resolver/zone/parse-zone-file.ts'
import { decodeZoneText } from '../../resolver/zone/zone-file-encoding.ts'
import { convertedExport, otherFormat } from './export-formats.ts'
import { type RoutedRecord, routedSets, wordIn } from './provider-routing.ts'

export interface ImportedZone {
  /** Record sets without the SOA and other records that edges generate. */
  readonly sets: readonly RecordSet[]
  readonly serial: number | undefined
  readonly soa?: Entry | undefined
  /** Names whose implied records the owner had removed, if the export is one of `inxt`. */
  readonly withoutImplied: readonly string[]
  /** Names that the provider resolves to its own proxy. */
  readonly proxied: readonly string[]
  /** Set for an older export of Cloudflare, in which any host may be a proxied one. */
  readonly lacksProxyTags?: boolean
  /** One line per change made. */
  readonly changed: readonly string[]
  /** Lines of `changed` that every import has: the edges replace the provider's SOA, name servers and keys. */
  readonly routine?: readonly string[] | undefined
  /** One line per item that the owner must review. */
  readonly warnings: readonly string[]
}

/** A record of the export, with the comment of its line. */
interface Row {
  readonly record: ResourceRecord
  readonly comment: string
}

/** Cloudflare writes 1 for "automatic", and answers with this TTL. */
const automaticTtlS = 300
/** TTL of Route 53's load balancers, which an alias inherits from its target. */
const aliasTtlS = 60
/** Older Cloudflare exports never mention Cloudflare, but begin with this notice. */
const cloudflareNotice = /^;;\W+This\W+file\W+is\W+intended\W+for\W+use\W+for\W+informational/m
/** Matches exports that put the SOA at the root and name the zone as its server. */
const rootSoa = /^(\$ORIGIN[ \t]+\.\s+)@([ \t]+\d+[ \t]+IN[ \t]+SOA[ \t]+(\S+\.)[ \t]+root\.\3)/m
/** Stray word that some exports append to a record. */
const strayWord = /\tArray(?=[ \t]*\r?$)/gm
const aliasType = /(?:ALIAS|ANAME|AWS[ \t]+ALIAS[ \t]+(\w+))/.source
/** After the target, cli53 writes its zone and whether Route 53 follows its health. */
const aliasData = /([^\s;]+)(?:[ \t]+[^\s;]+[ \t]+(?:(true)|false))?([^;\r]*)/.source
const aliasLine = new RegExp(
  `^(\\S*(?:[ \\t]+(?:\\d\\w*|IN))*[ \\t]+)${aliasType}[ \\t]+${aliasData}(.*)`,
  'i',
)
/** DigitalOcean writes text without quotes. Mail policies need their spaces, and the tags after a semicolon. */
const policyStart = /v=(?:spf1|DKIM1|DMARC1|STSv1|TLSRPTv1|BIMI1)|k=rsa/.source
const policyCharacter = /[^;"\\()\r]|\\.|;(?=\s*(?:\w+=|$))/.source
const barePolicyLine = new RegExp(
  `^([^;"]*[ \\t]TXT[ \\t]+)((?:${policyStart})(?:${policyCharacter}){0,4096})(;.*)?\\r?$`,
  'i',
)
/** DNSimple writes its own types as comments. */
const commentedLine = /^;[ \t]*(\S+\.[ \t]+\d+[ \t]+IN[ \t]+(ALIAS|URL|POOL)[ \t]+\S+)/i
const dnsimpleSoa = /^[^;\n]{0,300}\sSOA\s[^;\n]{0,300}\.dnsimple(-edge)?\.(com|net|org|io)\.\s/im
/** `inxt domain dns export` writes the types that other servers lack in comments. */
const ownLine = /^; inxt: (\S+) (\d{1,9}) (SITE|ALIAS) (\S+)(.*)/
const removalLine = /^; inxt: (@|www) has no implied record\s*$/
const standardLineMarks = /; unquoted |; alias=\w* evaluate=\w*/.source
const cloudflareTags = /cf_tags=|cf-(?:proxied:\w+|flatten-cname|ipv[46]-only)(?::true)?/.source
/** The parts of a comment that the import converts. */
const convertedComment = new RegExp(
  `${standardLineMarks}|${cloudflareTags}|; (?:inxt |AWS routing=)[^;]*`,
  'g',
)

/** Returns the lines of `changed` that are particular to this import. */
export function notableChanges({ changed, routine }: Pick<ImportedZone, 'changed' | 'routine'>): string[] {
  return changed.filter(line => !routine?.includes(line))
}

/**
 * `text` has one character for each octet of `file`. Throws Fault `config/invalid` with a line for each error, and the
 * Faults of `include`.
 */
export function readExport(
  { file, text }: IncludedText,
  apex: Name,
  include?: (path: string, from: string | undefined) => IncludedText,
): ImportedZone {
  const lines = new Map<string | undefined, string[]>()
  const converted = new Set<string | undefined>()
  const skipped: string[] = []
  const prepared = (source: IncludedText): IncludedText => {
    const decoded = decodeZoneText(source.text)
    const zoneFile = convertedExport(decoded, source.file)
    if (zoneFile !== undefined) converted.add(source.file)
    const own = withCommentedAliases(zoneFile ?? withoutOldFlaws(decoded), skipped)
    lines.set(source.file, own.map(standardLine))
    return { file: source.file, text: lines.get(source.file)!.join('\n') }
  }
  // Some providers export bare records, with neither an SOA nor TTLs.
  const isBare = !/\sSOA\s/i.test(decodeZoneText(text))
  const master = readMaster(prepared({ file, text }).text, {
    origin: apex,
    file,
    ...(isBare && { defaultTtlS: 3600 }),
    ...(include && { include: (path, from) => prepared(include(path, from)) }),
  })
  // The lines of a converted file are not those that its owner sees.
  const textOf = (one: MasterFile['errors'][number]): string => {
    if (!converted.has(one.file)) return diagnosticText(one)
    const octets = lines.get(one.file)![one.line - 1]?.split(' ; ')[0]
    const record = octets && Buffer.from(octets, 'latin1').toString().slice(0, 100)
    return `${one.file}: ${record === undefined ? '' : `${record}: `}${one.message}`
  }
  if (master.errors.length > 0) {
    const named = converted.has(file) ? undefined : otherFormat(decodeZoneText(text), file)
    throw named ?? new Fault('config/invalid', master.errors.map(textOf).join('\n'))
  }
  requireZone(master, apex, file)
  const rows = master.records.map((record, i) => {
    const { file, line } = master.positions[i]!
    return { record, comment: commentOf(lines.get(file)?.[line - 1] ?? '') }
  })
  const { warnings } = checkZone({ ...master, isWhole: false }, apex)
  const notes = [
    ...master.notes,
    ...warnings.filter(({ code }) => code !== 'duplicate' && code !== 'mixed-ttls'),
  ]
  const hasNotice = cloudflareNotice.test(decodeZoneText(text))
  const imported = new Import(
    apex,
    rows,
    lines.get(file)!.flatMap(line => ownSet(line, apex, file)),
    hasNotice,
  )
  const hasHosts = rows.some(({ record }) => record.type === types.A || record.type === types.AAAA)
  const lacksProxyTags = hasNotice && hasHosts && !rows.some(({ comment }) => comment.includes('cf-proxied:'))
  if ([...lines.values()].some(hasCommentLine)) imported.noteRoutine('lines with only a comment are left out')
  const withoutImplied = lines.get(file)!.flatMap(line => removalLine.exec(line)?.[1] ?? [])
  return {
    ...imported.result(),
    withoutImplied,
    ...(lacksProxyTags && { lacksProxyTags }),
    warnings: [...notes.map(textOf), ...skipped, ...imported.warnings],
  }
}

function hasCommentLine(lines: readonly string[]): boolean {
  return lines.some(line => /^\s*;(?! inxt: )/.test(line))
}

export function withoutOldFlaws(text: string): string {
  return rootSoa.test(text) ? text.replace(rootSoa, '$1$3$2').replace(strayWord, '') : text
}

/** Returns the lines. In a file of another provider, the owner may have disabled such a record, so it is only named. */
function withCommentedAliases(text: string, warnings: string[]): string[] {
  const isDnsimple = dnsimpleSoa.test(text)
  return text.split('\n').map(line => {
    const [, record, type] = commentedLine.exec(line) ?? []
    if (record === undefined) return line
    const kind = type!.toUpperCase()
    if (isDnsimple && kind === 'ALIAS') return record
    const instead = kind === 'URL' ? 'publish a site with _redirects' : 'add an ALIAS'
    const shown = record.replace(/[^!-~]+/g, ' ').slice(0, 300)
    warnings.push(`the comment "${shown}" is not imported: if the record is in use, ${instead}`)
    return line
  })
}

/** Rewrites what zone file syntax cannot express, and leaves a comment that identifies the original for `Import`. */
function standardLine(line: string): string {
  const [, head, policy, comment = ''] = barePolicyLine.exec(line) ?? []
  if (policy !== undefined && /[ ;]/.test(policy.trim()))
    return `${head}"${policy.trim()}" ; unquoted ${comment}`
  return line.replace(aliasLine, '$1CNAME $3$5 ; alias=$2 evaluate=$4 $6')
}

/** Takes the records of a transfer, or of queries. */
export function importRecords(records: readonly ResourceRecord[], apex: Name): ImportedZone {
  return new Import(
    apex,
    records.map(record => ({ record, comment: '' })),
    [],
  ).result()
}

function requireZone({ records }: MasterFile, apex: Name, file: string): void {
  const other = records.find(({ name, type }) => type === types.SOA && foldCase(name) !== apex)
  if (other !== undefined)
    throw new Fault('config/invalid', `${file} is the zone ${nameText(other.name)}, not ${nameText(apex)}`)
  if (!records.some(({ name }) => isWithin(foldCase(name), apex)))
    throw new Fault('config/invalid', `${file} has no record of ${nameText(apex)}`)
}

function commentOf(line: string): string {
  let isQuoted = false
  for (let at = 0; at < line.length; at++) {
    if (line[at] === '\\') at++
    else if (line[at] === '"') isQuoted = !isQuoted
    else if (line[at] === ';' && !isQuoted) return line.slice(at)
  }
  return ''
}

function ownSet(line: string, apex: Name, file: string): RecordSet[] {
  const [, name, ttl, type, data, rest] = ownLine.exec(line) ?? []
  if (name === undefined) return []
  try {
    const entry = { ttlS: Number(ttl), data: typedData(type!, data!, apex), ...choiceOf(`; inxt ${rest}`) }
    return [{ name: typedName(name, apex), type: type!, entries: [entry] }]
  } catch (cause) {
    if (!isFault(cause)) throw cause
    throw new Fault('config/invalid', `${file}: ${cause.message}`, { cause })
  }
}

const checkInComment = new RegExp(`\\scheck=(\\S+(?: (?:${checkOptionNames.join('|')})=\\S+)*)`)

/** Reads the comments of `inxt domain dns export`. */
function choiceOf(comment: string): Omit<Entry, 'ttlS' | 'data'> {
  if (!comment.includes('; inxt ')) return {}
  const [weight, near, family] = ['weight', 'near', 'family'].map(name => wordIn(comment, name))
  const check = readCheck(checkInComment.exec(comment)?.[1] ?? '')
  return {
    ...(/^\d{1,4}$/.test(weight ?? '') && { weight: Number(weight) }),
    ...(check?.port !== undefined && { check: checkText(check) }),
    ...(near !== undefined && { near }),
    ...((family === '4' || family === '6') && { family: family === '4' ? 4 : 6 }),
    ...(/; inxt.* backup\b/.test(comment) && { isBackup: true }),
  }
}

class Import {
  readonly warnings = new Set<string>()
  readonly #changed = new Set<string>()
  readonly #routine = new Set<string>()
  readonly #proxied = new Set<string>()
  readonly #commented = new Set<string>()
  readonly #sets: RecordSet[]
  readonly #serial: number | undefined
  #soa: Entry | undefined

  constructor(apex: Name, rows: readonly Row[], own: readonly RecordSet[], hasNotice = false) {
    const soa = rows.find(({ record }) => record.type === types.SOA)?.record.data
    const isCloudflare =
      hasNotice ||
      rows.some(({ comment }) => comment.includes('cf_tags=')) ||
      (soa?.kind === 'authority' && nameText(soa.primary).includes('cloudflare.com'))
    this.#serial = soa?.kind === 'authority' ? soa.serial : undefined
    const records = rows.flatMap(({ record, comment }) =>
      setsOfRecords([record], apex).flatMap(set => this.#convert(set, comment, isCloudflare)),
    )
    if (this.#commented.size > 0)
      this.#changed.add(
        `the comments of ${listed([...this.#commented])} are not imported, so keep the export`,
      )
    const routed = routedSets(records, { changed: this.#changed, warnings: this.warnings })
    const counts = Map.groupBy(joinedSets([...routed, ...own]), ({ name }) => name)
    this.#sets = joinedSets(
      [...counts.values()].flatMap(sets => sets.map(set => this.#flatten(set, sets.length))),
    )
  }

  result(): ImportedZone {
    return {
      sets: this.#sets.map(set => this.#withOneTtl(set)),
      serial: this.#serial,
      soa: this.#soa,
      withoutImplied: [],
      proxied: [...this.#proxied],
      changed: [...this.#changed],
      routine: [...this.#routine],
      warnings: [...this.warnings],
    }
  }

  noteRoutine(line: string): void {
    this.#changed.add(line)
    this.#routine.add(line)
  }

  #convert(set: RecordSet, comment: string, isCloudflare: boolean): RoutedRecord[] {
    const { name } = set
    let { type } = set
    let entry = set.entries[0]!
    if (type === 'SOA' && name === '@') this.#soa ??= entry
    if (type === 'SOA' || isMadeByEdges(set)) {
      if (type === 'SOA') this.noteRoutine('the SOA record is replaced by that of the edges')
      else if (type === 'NS')
        this.noteRoutine(`the name server ${entry.data} is replaced by those of the edges`)
      else this.noteRoutine('the keys and signatures of the previous provider are left out')
      return []
    }
    if (/[^\s;,]/.test(comment.replace(convertedComment, ''))) this.#commented.add(`${name} ${type}`)
    const [, aliased] = /; alias=(\w*)/.exec(comment) ?? []
    if (aliased !== undefined && !['', 'A', 'AAAA', 'CNAME'].includes(aliased.toUpperCase())) {
      this.warnings.add(
        `${name} ${aliased} is not imported: it is an alias, so copy the records of ${entry.data}`,
      )
      return []
    }
    if (aliased !== undefined && aliased !== '') entry = { ...entry, ttlS: aliasTtlS }
    if (
      (aliased !== undefined && aliased.toUpperCase() !== 'CNAME') ||
      comment.includes('cf-flatten-cname')
    ) {
      type = 'ALIAS'
      this.#changed.add(`${name} is an ALIAS: edges answer with the addresses of ${entry.data}`)
    }
    if (isCloudflare && entry.ttlS === 1) {
      entry = { ...entry, ttlS: automaticTtlS }
      this.#changed.add(`the TTL 1, which means "automatic", is ${automaticTtlS}`)
    }
    const [, family] = /cf-ipv([46])-only/.exec(comment) ?? []
    if (family !== undefined)
      this.warnings.add(`${name} was limited to IPv${family} at Cloudflare, and that limit is not imported`)
    if (comment.startsWith('; unquoted '))
      this.#changed.add(`${name} TXT had no quotes, and is read as one string`)
    // A name such as a DKIM key's is not a website, even if the provider's proxy was enabled for it.
    if (comment.includes('cf-proxied:true') && !/(^|\.)_/.test(name)) this.#proxied.add(name)
    const isAddress = ['A', 'AAAA', 'ALIAS', 'CNAME'].includes(type)
    return [{ name, type, entry: { ...entry, ...(isAddress && choiceOf(comment)) }, comment }]
  }

  /** Providers flatten a CNAME where DNS does not allow one. */
  #flatten(set: RecordSet, setsAtName: number): RecordSet {
    const isChosen = set.entries.length > 1 || choiceText(set.entries[0]!) !== ''
    if (set.type !== 'CNAME' || (set.name !== '@' && setsAtName === 1 && !isChosen)) return set
    this.#changed.add(`the CNAME of ${set.name} is an ALIAS: edges answer with the addresses of its target`)
    return { ...set, type: 'ALIAS' }
  }

  #withOneTtl(set: RecordSet): RecordSet {
    const ttlS = Math.min(...set.entries.map(entry => entry.ttlS))
    if (set.entries.every(entry => entry.ttlS === ttlS)) return set
    this.#changed.add(`${setKey(set)} had different TTLs, and has the lowest`)
    return { ...set, entries: set.entries.map(entry => ({ ...entry, ttlS })) }
  }
}
