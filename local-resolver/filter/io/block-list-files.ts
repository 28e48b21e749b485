// The user's lists: hosts files, block and allow lists, and records of their own. Each is kept by itself, so that only
// a changed file is read again. One that cannot be read keeps its last content.

import { resolve } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { isUrl, type ListDownloads, listFileOf, openListDownloads } from '../../../base/io/download-lists.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import { freeBuffers } from '../../../base/io/free-memory.ts'
import type { ResolveHost } from '../../../base/io/host-addresses.ts'
import type { Log } from '../../../base/io/log.ts'
import { readForSetting } from '../../../base/io/setting-file.ts'
import { withoutKeys } from '../../../base/text/endpoint-url.ts'
import type { ListState, ListUpdate } from '../../api/lists.ts'
import { listLimits } from '../parse-block-lists.ts'
import { CompiledLists } from './compiled-lists.ts'
import {
  emptyList,
  type FoundList,
  findList,
  idOf,
  type ListSource,
  prepareList,
  type ReadList,
  readLine,
  readList,
} from './read-list.ts'

export type { ListSource }

/** An update with a smaller share of the rules is probably an accident. */
const keptShareMin = 0.1
/** Time after which a list that has shrunk is accepted as intended. */
const shortListMs = 7 * 86_400_000
/** Smaller lists leave too little garbage to justify a collection pause. */
const hugeBytes = 4 * 1024 * 1024

export interface BlockListOptions {
  /** Lists from the web and compiled lists are stored here. */
  readonly folder: string
  readonly log: Log
  /** Finds the hosts of URLs. */
  readonly resolveHost?: ResolveHost
  /** Called after a file was reloaded. */
  readonly onChange: () => void
  /** Full paths and URLs of block and allow lists that are shown, but neither read nor downloaded. */
  readonly disabled?: readonly string[]
  /** Whether these sources have worked before. An unusable file then has a problem, and does not fail `open`. */
  readonly isProven?: boolean
}

const isHuge = ({ state }: FoundList): boolean => state !== undefined && state.size > hugeBytes

export class BlockLists implements Disposable {
  readonly #options: BlockListOptions
  readonly #sources: readonly ListSource[]
  readonly #lists = new Map<string, ReadList>()
  readonly #problems = new Map<string, string>()
  readonly #stack = new DisposableStack()
  readonly #inTurn = createKeyedMutex()
  readonly #compiled: CompiledLists
  #downloads: ListDownloads | undefined

  /**
   * Resolves when every list that this machine has is in force, or has a problem. Takes unchanged lists from
   * `before`. Faults: config/unreadable, config/invalid, bytes/too-large.
   */
  static async open(sources: readonly ListSource[], options: BlockListOptions, before?: BlockLists) {
    const lists = new BlockLists(sources, options)
    try {
      await lists.#inTurn('', () => lists.#open(before))
      return lists
    } catch (error) {
      lists[Symbol.dispose]()
      throw error
    }
  }

  private constructor(sources: readonly ListSource[], options: BlockListOptions) {
    this.#options = options
    this.#sources = [...new Map(sources.map(source => [idOf(source), source])).values()]
    this.#compiled = this.#stack.use(new CompiledLists(options.folder, options.log))
  }

  /** `source` is one of those that were opened. */
  get(source: ListSource): ReadList {
    return this.#lists.get(idOf(source))!
  }

  /** Returns the state of each file. */
  files(): ListState[] {
    return this.#sources.filter(({ text }) => text === undefined).map(source => this.#stateOf(source))
  }

  /** Returns the text of a rule. It is read again, because the texts of a list would double its memory. */
  async lineOf(file: string, line: number): Promise<string> {
    const list = [...this.#lists.values()].find(({ source }) => source.file === file)
    return list === undefined ? '' : readLine(list, line)
  }

  /** Downloads or reads a list now. Returns a result for each kind as which it is used. Fault input/invalid. */
  async update(file: string): Promise<ListUpdate[]> {
    const sources = this.#activeFiles().filter(source => source.file === file)
    if (sources.length === 0) {
      const isKnown = this.#sources.some(source => source.file === file && this.#isDisabled(source))
      const what = `${file.slice(0, 200)} ${isKnown ? 'is switched off' : 'is not one of the lists'}`
      throw new Fault('input/invalid', what, { hint: '`inxt resolver status` shows the lists.' })
    }
    const { version } = this.get(sources[0]!)
    const failure = await this.#download(file)
    await this.#reload(file)
    return sources.map(source => {
      const state = this.#stateOf(source)
      const problem = this.#stack.disposed ? 'the update was interrupted' : (failure ?? state.problem)
      const success = this.get(source).version === version ? 'unchanged' : 'updated'
      return { ...state, problem, result: problem === undefined ? success : 'failed' }
    })
  }

  [Symbol.dispose](): void {
    this.#stack.dispose()
  }

  async #open(before: BlockLists | undefined): Promise<void> {
    const { folder, log, resolveHost } = this.#options
    const files = [...new Set(this.#activeFiles().map(({ file }) => file))]
    const paths = files.map(file => listFileOf(file, folder))
    this.#downloads = this.#stack.use(
      await openListDownloads(files, folder, log, {
        bytesMax: listLimits.fileBytesMax,
        resolveHost,
        objectionTo: (update, url, ageMs) => this.#inTurn('', () => this.#objectionTo(update, url, ageMs)),
        onCheck: url => this.#reload(url),
      }),
    )
    const logBug = (err: unknown): void => log.error({ err }, 'reading a list failed because of a bug')
    const onFile = (path: string): void => void this.#reload(files[paths.indexOf(path)]!).catch(logBug)
    // Watching begins before the files are read, so that no change is missed.
    if (files.length > 0) this.#stack.use(await watchFiles(paths, onFile, log))
    this.#compiled.isBackground = before !== undefined
    for (const source of this.#sources) {
      const earlier = before?.get(source)
      // Somebody else's list must not prevent the start, even if it has outgrown the memory.
      const isForeign = isUrl(source.file) && source.kind !== 'records'
      if (isForeign || (this.#options.isProven && source.text === undefined))
        await this.#readOrKeep(source, earlier)
      else await this.#read(source, earlier)
    }
    this.#compiled.isBackground = true
    // The settings of `before` stay if another part refuses the new ones.
    await this.#compiled.keepOnly([...this.#sources, ...(before ? before.#sources : [])].map(idOf))
  }

  #isDisabled({ kind, file, text }: ListSource): boolean {
    const isList = text === undefined && (kind === 'block' || kind === 'unblock')
    return isList && this.#options.disabled?.includes(isUrl(file) ? file : resolve(file)) === true
  }

  #activeFiles(): ListSource[] {
    return this.#sources.filter(source => source.text === undefined && !this.#isDisabled(source))
  }

  #stateOf(source: ListSource): ListState {
    const { kind, file } = source
    const { title, names, ignored, firstIgnored, state } = this.get(source)
    const isDisabled = this.#isDisabled(source)
    const hasText = state !== undefined && (state.size > 0 || !isUrl(file))
    return {
      file,
      title,
      kind,
      names,
      ignored,
      firstIgnored,
      problem: this.#problems.get(idOf(source)) ?? this.#downloads?.problemOf(file),
      bytes: hasText ? state.size : undefined,
      updatedAt: hasText ? Math.round(state.mtimeMs) : undefined,
      checkedAt: this.#downloads?.checkedAt(file),
      isDisabled,
      isPending: !isDisabled && !hasText,
    }
  }

  /** Returns why the download failed. */
  async #download(file: string): Promise<string | undefined> {
    try {
      if (isUrl(file)) await this.#downloads!.update(file)
      return undefined
    } catch (error) {
      if (!isFault(error)) throw error
      return error.message
    }
  }

  async #objectionTo(update: string, url: string, ageMs: number): Promise<string | undefined> {
    const source = this.#activeFiles().find(({ file }) => file === url)!
    const namesBefore = ageMs > shortListMs ? 0 : (this.get(source)?.names ?? 0)
    const namesMin = Math.max(1, keptShareMin * namesBefore)
    const found = await findList(source, update)
    // The compiler needs the memory that the download has used.
    if (isHuge(found)) await freeBuffers()
    const names = await prepareList(found, this.#compiled, namesMin)
    if (names >= namesMin) return undefined
    return names === 0 ? 'it has no rule' : `it has only ${names} of ${namesBefore} rules`
  }

  #reload(file: string): Promise<void> {
    return this.#inTurn('', async () => {
      for (const source of this.#activeFiles().filter(one => one.file === file)) {
        if (this.#stack.disposed) return
        const before = this.get(source)
        await this.#readOrKeep(source, before)
        if (this.get(source) === before) continue
        this.#options.onChange()
        if (isHuge(this.get(source))) await freeBuffers()
      }
    })
  }

  async #readOrKeep(source: ListSource, before: ReadList | undefined): Promise<void> {
    try {
      await this.#read(source, before)
    } catch (error) {
      if (!isFault(error)) throw error
      const { folder, log } = this.#options
      const kept = before ?? emptyList(await findList(source, listFileOf(source.file, folder)))
      this.#lists.set(idOf(source), kept)
      this.#problems.set(idOf(source), error.message)
      const facts = { file: withoutKeys(source.file), what: error.message }
      if (!this.#stack.disposed)
        log.warn(facts, kept.names > 0 ? 'a list is not changed' : 'a list is not used')
    }
  }

  async #read(source: ListSource, before: ReadList | undefined): Promise<void> {
    const { folder, log } = this.#options
    const id = idOf(source)
    const found = await findList(source, listFileOf(source.file, folder))
    const warn = (facts: object, what: string): void =>
      log.warn({ file: withoutKeys(source.file), ...facts }, what)
    let list: ReadList
    if (this.#isDisabled(source)) list = emptyList(found)
    else if (isUrl(source.file) && source.kind !== 'records' && !found.state?.size)
      list = before ?? emptyList(found)
    else if (before?.version === found.version) list = before
    else {
      const read = (): Promise<ReadList> => readList(found, this.#compiled)
      // The kind of a file is the name of its setting. Lines of the configuration are named after theirs already.
      list = await (source.text === undefined ? readForSetting(source.kind, read) : read())
      if (list.firstOverLimit) warn(list.firstOverLimit, 'lines of a list exceed a limit and are ignored')
      if (source.text !== undefined && list.firstIgnored)
        warn(list.firstIgnored, 'a line of the settings has a word that is not a valid name')
    }
    const total = [...this.#lists].reduce((sum, [other, { names }]) => sum + (other === id ? 0 : names), 0)
    // A list that has grown must not prevent the next start.
    if (source.text === undefined && total + list.names > listLimits.totalNamesMax) {
      const what = `its ${list.names} names exceed the limit of ${listLimits.totalNamesMax} for all lists`
      this.#problems.set(id, what)
      warn({ what }, 'a list is not used')
      if (!this.#lists.has(id)) this.#lists.set(id, emptyList(found))
      return
    }
    this.#problems.delete(id)
    this.#lists.set(id, list)
  }
}
