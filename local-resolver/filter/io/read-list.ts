// Reads one of the user's lists: a small one in this thread, and a large one from its compiled file.

import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { Fault } from '../../../base/fault.ts'
import { copyVersion, isUrl } from '../../../base/io/download-lists.ts'
import { readTextFile, tooLarge } from '../../../base/io/file.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { rootName } from '../../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../../resolver/wire/record.ts'
import { zoneFileContent } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { readMaster } from '../../../resolver/zone/parse-zone-file.ts'
import { type BlockedNames, createBlockedNames, type Matcher } from '../blocked-names.ts'
import type { CompiledList } from '../compiled-list.ts'
import { linesOf } from '../list-lines.ts'
import { type ListCounts, listLimits } from '../parse-block-lists.ts'
import type { CompiledLists, LargeList } from './compiled-lists.ts'
import { pieceBytes, readPieceAt } from './list-pieces.ts'
import { type ListFormat, parseList } from './parse-list.ts'

/** Default TTL of the user's own records. */
const ownTtlS = 60
const headCharacters = 4096
const titleCharactersMax = 80

export interface ListSource {
  /** Files of the kind `records` have the format of zone files. */
  readonly kind: 'hosts' | 'block' | 'unblock' | 'records'
  /** Path or URL of the list. With `text`, the name of the setting. */
  readonly file: string
  /** Inline list from the configuration, in which every line must be valid. */
  readonly text?: string
}

/** Where the text of a list is, and its state before it is read. */
export interface FoundList {
  readonly source: ListSource
  readonly path: string
  /** Undefined for an inline list and for a missing file. */
  readonly state: Stats | undefined
  /** Changes with the content. */
  readonly version: string
  readonly title?: string | undefined
}

export interface ReadList extends FoundList, ListCounts, Pick<CompiledList, 'firstLines'> {
  readonly rules: BlockedNames
  readonly records: readonly ResourceRecord[]
}

export const idOf = ({ kind, file }: ListSource): string => `${kind} ${file}`

export async function findList(source: ListSource, path: string): Promise<FoundList> {
  if (source.text !== undefined) return { source, path, state: undefined, version: source.text }
  const state = await stat(path).catch(() => undefined)
  if (state === undefined) return { source, path, state, version: '' }
  const version = isUrl(source.file) ? copyVersion(state) : `${state.ino} ${state.size} ${state.ctimeMs}`
  return { source, path, state, version, title: state.isFile() ? await readTitle(path) : undefined }
}

/** Reads the comment `! Title:` or `# Title:`. Whoever reads the rules reports an unreadable file. */
async function readTitle(path: string): Promise<string | undefined> {
  const head = (await readPieceAt(path, 0).catch(() => '')).slice(0, headCharacters)
  const [, title] = /^[!#][ \t]*Title:[ \t]*(\S.*)/im.exec(head) ?? []
  return title && [...printableText(title.trim())].slice(0, titleCharactersMax).join('')
}

/** Returns a list without rules, which no version equals. */
export function emptyList(found: FoundList): ReadList {
  const counts = { names: 0, ignored: 0, firstIgnored: undefined }
  const rules = createBlockedNames(found.source.file)
  return { ...found, ...counts, version: 'unread', rules, records: [], firstLines: [] }
}

/** Faults: config/unreadable, config/invalid, bytes/too-large. */
export async function readList(found: FoundList, compiled: CompiledLists): Promise<ReadList> {
  const { source } = found
  if (source.kind === 'records') return readRecords(found)
  const large = asLarge(found)
  const { counts, rules, firstLines } = await (large ? compiled.load(large) : parseSmall(found))
  if (source.text !== undefined && counts.firstInvalid !== undefined)
    throw ruleFault(`${source.file}:${counts.firstInvalid.line}`, counts.firstInvalid.text)
  const matcher = rules.expressions.length === 0 ? undefined : await loadMatcher()
  for (const { text } of rules.expressions) matcher!.add(text)
  return { ...found, ...counts, rules: { ...rules, source: source.file, matcher }, records: [], firstLines }
}

/** Counts the names of an update. A large one with at least `namesMin` is compiled on the way. */
export async function prepareList(
  found: FoundList,
  compiled: CompiledLists,
  namesMin: number,
): Promise<number> {
  const large = asLarge(found)
  return large ? compiled.prepare(large, namesMin) : (await parseSmall(found)).counts.names
}

/** Returns the text of a line, or nothing if the file has changed. Reads only the part of the file with that line. */
export async function readLine({ source, path, state, version, firstLines }: ReadList, line: number) {
  const index = Math.max(
    0,
    firstLines.findLastIndex(first => first < line),
  )
  const isSame = state?.isFile() && (await findList(source, path)).version === version
  const text = source.text ?? (isSame ? await readPieceAt(path, index).catch(() => '') : '')
  let number = firstLines[index] ?? 1
  for (const found of linesOf(text)) if (number++ === line) return found.trim().slice(0, 300)
  return ''
}

function formatOf({ kind, file }: ListSource): ListFormat {
  return { kind: kind as ListFormat['kind'], isDownloaded: isUrl(file) }
}

/** Starting a process takes longer than parsing one piece. */
function asLarge({ source, path, state, version }: FoundList): LargeList | undefined {
  if (!state?.isFile() || state.size <= pieceBytes) return undefined
  if (state.size > listLimits.fileBytesMax) throw tooLarge(path, listLimits.fileBytesMax)
  return { ...formatOf(source), id: idOf(source), path, version }
}

async function parseSmall({ source, path }: FoundList): Promise<CompiledList> {
  const text = source.text ?? (await readTextFile(path, listLimits.fileBytesMax))
  let hasExpressions = false
  const detector: Matcher = { add: () => (hasExpressions = true), match: () => [] }
  const list = await parseList(text, formatOf(source), detector)
  return hasExpressions ? parseList(text, formatOf(source), await loadMatcher()) : list
}

/** A resolver without regular expressions need not load their library. */
async function loadMatcher(): Promise<Matcher> {
  return (await import('../regular-expressions.ts')).createMatcher()
}

function readRecords(found: FoundList): ReadList {
  const { file, text: own } = found.source
  const text = (own === undefined ? zoneFileContent(file) : Buffer.from(own)).toString('latin1')
  const { records, errors } = readMaster(text, { origin: rootName, file, defaultTtlS: ownTtlS })
  const [error] = errors
  if (error !== undefined) {
    throw new Fault('config/invalid', `${file}:${error.line}: ${error.message}`, {
      hint: 'Write a name, a type and its data, such as "nas.lan A 192.168.1.9".',
    })
  }
  return { ...emptyList(found), version: found.version, records, names: records.length }
}

/** Options of AdGuard Home and Pi-hole that migrating users may still have. */
const foreignOptions: readonly (readonly [option: RegExp, hint: string])[] = [
  [/[$,](client|ctag)=/, 'Put the rule without this option into the rules of an entry of "clients".'],
  [
    /[$,]dnsrewrite=/,
    'Rewrite a domain to an address, an alias or a code such as NXDOMAIN. Other records go into "localRecords".',
  ],
  [/[$,]denyallow=/, 'Name domains without asterisks, such as *$denyallow=example.org|example.net.'],
  [/[$,]dnstype=|;querytype=/, 'A rule applies to all record types. Remove the option or the rule.'],
]

function ruleFault(place: string, text: string): Fault {
  const [, hint] = foreignOptions.find(([option]) => option.test(text)) ?? []
  const what = hint === undefined ? 'this is not a valid rule' : 'an option of this rule is not supported'
  return new Fault('config/invalid', `${place}: ${what}: ${text}`, {
    hint: hint ?? 'Write a domain, ||domain^, @@||domain^ for an exception, or /expression/.',
  })
}
