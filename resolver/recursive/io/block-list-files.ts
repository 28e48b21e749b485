// The user's lists: hosts files, block and allow lists, and records of their own. Each is kept by itself, so that only
// a changed file is read again. One that cannot be read keeps its last content.

import { stat } from 'node:fs/promises'
import { fileText } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { isUrl, type ListDownloads, openListDownloads } from '../../../base/io/download-lists.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import type { Log } from '../../../base/io/log.ts'
import { readForSetting } from '../../../base/io/setting-file.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { rootName } from '../../wire/name.ts'
import type { ResourceRecord } from '../../wire/record.ts'
import { zoneFileContent } from '../../zone/io/zone-file-with-includes.ts'
import { readMaster } from '../../zone/parse-zone-file.ts'
import { type BlockedNames, createBlockedNames, nameCountOf } from '../blocked-names.ts'
import { type ListCounts, linesOf, listLimits, readBlockList, readHosts } from '../parse-block-lists.ts'

/** Default TTL of the user's own records. */
const ownTtlS = 60
/** An update with a smaller share of the rules is probably an accident. */
const keptShareMin = 0.1
/** Time after which a list that has shrunk is accepted as intended. */
const shortListMs = 7 * 86_400_000

export interface ListSource {
  /** Files of the kind `records` have the format of zone files. */
  readonly kind: 'hosts' | 'block' | 'unblock' | 'records'
  /** Path or URL of the list. With `text`, the name of the setting. */
  readonly file: string
  /** Inline list from the configuration, in which every line must be valid. */
  readonly text?: string
}

export interface ListFile extends ListCounts, Pick<ListSource, 'kind' | 'file'> {
  /** Why the list is out of date. */
  readonly problem?: string | undefined
}

export interface ReadList extends ListCounts {
  readonly source: ListSource
  readonly rules: BlockedNames
  readonly records: readonly ResourceRecord[]
  /** Changes with the content. */
  readonly version: string
}

export interface BlockListOptions {
  /** Lists from the web are stored here. */
  readonly folder: string
  readonly log: Log
  /** Called after a file was reloaded. */
  readonly onChange: () => void
}

const keyOf = ({ kind, file }: ListSource): string => `${kind} ${file}`

export class BlockLists implements Disposable {
  readonly #lists = new Map<string, ReadList>()
  readonly #problems = new Map<string, string>()
  readonly #stack = new DisposableStack()
  readonly #downloads: ListDownloads

  /** Takes unchanged lists from `before`. Faults: config/unreadable, config/invalid, bytes/too-large. */
  static async open(sources: readonly ListSource[], options: BlockListOptions, before?: BlockLists) {
    const { folder, log, onChange } = options
    const files = sources.filter(({ text }) => text === undefined).map(({ file }) => file)
    const downloads = await openListDownloads(files, folder, log, undefined, objectionTo)
    const lists = new BlockLists(downloads)
    const opened = Promise.withResolvers<void>()
    let updating = opened.promise
    const update = async (path: string): Promise<void> => {
      for (const source of sources.filter(({ file }) => downloads.fileOf(file) === path)) {
        try {
          await lists.#read(source)
          lists.#problems.delete(source.file)
          onChange()
        } catch (error) {
          if (!isFault(error)) return log.error({ err: error }, 'reading a list failed because of a bug')
          lists.#problems.set(source.file, error.message)
          log.warn({ file: source.file, what: error.message }, 'a list is not changed')
        }
      }
    }
    try {
      // Watching begins before the files are read, so that no change is missed.
      const onFile = (path: string): void => void (updating = updating.then(() => update(path)))
      if (files.length > 0) lists.#stack.use(await watchFiles(files.map(downloads.fileOf), onFile, log))
      for (const source of sources) {
        if (lists.#lists.has(keyOf(source))) continue
        const { firstOverLimit } = await lists.#read(source, before?.get(source))
        if (firstOverLimit !== undefined)
          log.warn({ file: source.file, ...firstOverLimit }, 'lines of a list exceed a limit and are ignored')
      }
    } catch (error) {
      lists[Symbol.dispose]()
      throw error
    }
    opened.resolve()
    return lists
  }

  private constructor(downloads: ListDownloads) {
    this.#downloads = this.#stack.use(downloads)
  }

  /** `source` is one of those that were opened. */
  get(source: ListSource): ReadList {
    return this.#lists.get(keyOf(source))!
  }

  /** Returns what was read of each file. */
  files(): ListFile[] {
    return [...this.#lists.values()]
      .filter(({ source }) => source.text === undefined)
      .map(({ source: { kind, file }, names, ignored, firstIgnored }) => {
        const problem = this.#problems.get(file) ?? this.#downloads.problemOf(file)
        return { file, kind, names, ignored, firstIgnored, problem }
      })
  }

  /** Returns the text of a rule. It is read again, because the texts of a list would double its memory. */
  async lineOf(file: string, line: number): Promise<string> {
    const source = [...this.#lists.values()].find(list => list.source.file === file)?.source
    const text = source === undefined ? '' : await this.#textOf(source).catch(() => '')
    let number = 0
    for (const found of linesOf(text)) if (++number === line) return found.trim().slice(0, 300)
    return ''
  }

  [Symbol.dispose](): void {
    this.#stack.dispose()
  }

  async #textOf({ file, text }: ListSource): Promise<string> {
    return text ?? readTextFile(this.#downloads.fileOf(file), listLimits.fileBytesMax)
  }

  async #read(source: ListSource, before?: ReadList): Promise<ReadList> {
    const state =
      source.text === undefined && (await stat(this.#downloads.fileOf(source.file)).catch(() => {}))
    const version = source.text ?? (state ? `${state.ino} ${state.size} ${state.ctimeMs}` : '')
    const parse = (): Promise<ReadList> => this.#parse(source, version)
    // The kind of a file is the name of its setting. Lines of the configuration are named after theirs already.
    const read = source.text === undefined ? () => readForSetting(source.kind, parse) : parse
    const list = before?.version === version ? before : await read()
    this.#lists.set(keyOf(source), list)
    return list
  }

  async #parse(source: ListSource, version: string): Promise<ReadList> {
    const { kind, file, text: own } = source
    if (kind === 'records') {
      const text = (own === undefined ? zoneFileContent(file) : Buffer.from(own)).toString('latin1')
      const { records, errors } = readMaster(text, { origin: rootName, file, defaultTtlS: ownTtlS })
      const [error] = errors
      if (error !== undefined) {
        throw new Fault('config/invalid', `${file}:${error.line}: ${error.message}`, {
          hint: 'Write a name, a type and its data, such as "nas.lan A 192.168.1.9".',
        })
      }
      const rules = createBlockedNames(file)
      return { source, version, rules, records, names: records.length, ignored: 0, firstIgnored: undefined }
    }
    const text = await this.#textOf(source)
    const others = [...this.#lists].filter(([key]) => key !== keyOf(source))
    const namesMax = others.reduce<number>(
      (left, [, list]) => left - nameCountOf(list.rules),
      listLimits.namesMax,
    )
    const rules = await rulesFor(file, kind)
    // Somebody else's list may block names, but not lead them to another address.
    const options = { isAllowList: kind === 'unblock', hasAddresses: !isUrl(file), namesMax }
    const counts = await runInSlices(
      kind === 'hosts' ? readHosts(text, rules) : readBlockList(text, rules, options),
    )
    if (own !== undefined && counts.firstIgnored !== undefined) {
      const { line, text } = counts.firstIgnored
      throw ruleFault(`${file}:${line}`, text)
    }
    return { ...counts, source, version, rules, records: [] }
  }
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

async function rulesFor(file: string, kind: ListSource['kind']): Promise<BlockedNames> {
  if (kind === 'hosts') return createBlockedNames(file)
  // A resolver without lists need not load the library.
  const { createMatcher } = await import('../regular-expressions.ts')
  return createBlockedNames(file, createMatcher())
}

async function objectionTo(
  update: Uint8Array,
  before: Uint8Array,
  ageMs: number,
): Promise<string | undefined> {
  const countOf = async (bytes: Uint8Array): Promise<number> =>
    (await runInSlices(readBlockList(fileText(bytes), await rulesFor('', 'block'), { hasAddresses: false })))
      .names
  const count = await countOf(update)
  if (count === 0) return 'it has no rule'
  const countBefore = ageMs > shortListMs ? 0 : await countOf(before)
  return count < keptShareMin * countBefore ? `it has only ${count} of ${countBefore} rules` : undefined
}
