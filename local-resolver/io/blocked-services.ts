// The rules of the services that the settings block. The list of services is only read, or downloaded, when one is used
// or the user wants to choose one.

import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import {
  copyVersion,
  isUrl,
  type ListDownloads,
  listFileOf,
  openListDownloads,
} from '../../base/io/download-lists.ts'
import { readTextFile } from '../../base/io/file.ts'
import { watchFiles } from '../../base/io/file-watcher.ts'
import { readForSetting } from '../../base/io/setting-file.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { withoutKeys } from '../../base/text/endpoint-url.ts'
import type { ListState, ListUpdate } from '../api/lists.ts'
import type { ServiceChoice } from '../api/rules.ts'
import { type BlockedNames, createBlockedNames, type Decision } from '../filter/blocked-names.ts'
import type { BlockListOptions } from '../filter/io/block-list-files.ts'
import { readBlockList } from '../filter/parse-block-lists.ts'
import { parseServiceList, type Service, serviceListBytesMax } from '../filter/parse-services.ts'

const sourcePrefix = 'service '

export class BlockedServices implements Disposable {
  readonly #source: string
  /** Ids in the settings, in lower case. */
  readonly #used: readonly string[]
  readonly #options: BlockListOptions
  readonly #stack = new DisposableStack()
  readonly #inTurn = createKeyedMutex()
  /** State of the file from which the services were read. */
  #state: Stats | undefined
  #services = new Map<string, Service>()
  #rules = new Map<string, BlockedNames>()
  #downloads: ListDownloads | undefined
  #opening: Promise<void> | undefined
  #readProblem: string | undefined

  /** Faults for a file that is in use: config/unreadable, config/invalid, bytes/too-large. */
  static async open(source: string, used: readonly string[], options: BlockListOptions) {
    const services = new BlockedServices(source, used, options)
    try {
      if (used.length > 0) await services.#open()
      return services
    } catch (error) {
      services[Symbol.dispose]()
      throw error
    }
  }

  private constructor(source: string, used: readonly string[], options: BlockListOptions) {
    this.#source = source
    this.#used = [...new Set(used.map(id => id.toLowerCase()))]
    this.#options = options
  }

  rulesOf(ids: readonly string[]): BlockedNames[] {
    return ids.flatMap(id => this.#rules.get(id.toLowerCase()) ?? [])
  }

  /** Returns undefined for a rule that is not of a service. */
  textOf({ source, line }: Decision): string | undefined {
    if (!source.startsWith(sourcePrefix)) return undefined
    return this.#services.get(source.slice(sourcePrefix.length))?.rules[line - 1]
  }

  /** Says which services of the settings are not blocked, and why. */
  problem(): string | null {
    const missing = this.#used.filter(id => !this.#rules.has(id))
    const listProblem = this.#used.length > 0 ? this.#listProblem() : null
    if (missing.length === 0) return listProblem
    const names = missing.map(id => `"${id.slice(0, 64)}"`).join(', ')
    const reason = this.#services.size > 0 ? 'The list of services has no such name.' : listProblem
    return `These services are not blocked: ${names}. ${reason}`
  }

  /** Returns the state of the list, if the settings use it. */
  files(): ListState[] {
    if (this.#used.length === 0) return []
    const file = this.#source
    const state = this.#state
    return [
      {
        file,
        kind: 'services',
        names: this.#services.size,
        ignored: 0,
        problem: this.#downloads?.problemOf(file) ?? this.#readProblem,
        bytes: state?.size,
        updatedAt: state && Math.round(state.mtimeMs),
        checkedAt: this.#downloads?.checkedAt(file),
        isPending: state === undefined,
      },
    ]
  }

  /** Downloads or reads the list now. The settings must use it. */
  async update(): Promise<ListUpdate[]> {
    const version = (): string | undefined => this.#state && copyVersion(this.#state)
    const before = version()
    if (isUrl(this.#source)) await this.#downloads!.update(this.#source).catch(withoutFault)
    await this.#readAgain()
    const success = version() === before ? 'unchanged' : 'updated'
    return this.files().map(state => {
      const problem = this.#stack.disposed ? 'the update was interrupted' : state.problem
      return { ...state, problem, result: problem === undefined ? success : 'failed' }
    })
  }

  /** Begins the download if there is no copy yet. */
  async choice(): Promise<ServiceChoice> {
    await this.#open().catch(error => this.#noteProblem(error))
    const services = [...this.#services.values()].map(({ id, name }) => ({ id, name }))
    const isLoading = services.length === 0 && isUrl(this.#source) && !this.#failure()
    return { services, isLoading, problem: this.#listProblem() }
  }

  [Symbol.dispose](): void {
    this.#stack.dispose()
  }

  #failure(): string | undefined {
    const failure = this.#downloads?.problemOf(this.#source) ?? this.#readProblem
    return failure && withoutKeys(failure)
  }

  #listProblem(): string | null {
    const failure = this.#failure()
    if (this.#services.size > 0) return failure ? `The list of services is not updated: ${failure}` : null
    if (failure) return `The list of services is not available: ${failure}`
    return isUrl(this.#source)
      ? 'The list of services is not downloaded yet.'
      : 'The list of services is empty.'
  }

  #open(): Promise<void> {
    this.#opening ??= this.#watch()
    return this.#opening
  }

  async #watch(): Promise<void> {
    const { folder, log, resolveHost } = this.#options
    using opened = new DisposableStack()
    const checks = { bytesMax: serviceListBytesMax, resolveHost, objectionTo }
    const downloads = opened.use(await openListDownloads([this.#source], folder, log, checks))
    opened.use(await watchFiles([downloads.fileOf(this.#source)], () => void this.#readAgain(), log))
    // The settings may have changed while the user opened the choice.
    if (this.#stack.disposed) return
    this.#stack.use(opened.move())
    this.#downloads = downloads
    const first = this.#inTurn('', () => this.#read())
    await (isUrl(this.#source) ? first.catch(error => this.#noteProblem(error)) : first)
  }

  #readAgain(): Promise<void> {
    return this.#inTurn('', () => this.#read()).then(this.#options.onChange, error =>
      this.#noteProblem(error),
    )
  }

  async #read(): Promise<void> {
    const file = listFileOf(this.#source, this.#options.folder)
    const state = await stat(file).catch(() => undefined)
    const services = await readForSetting('serviceList', async () => {
      const text = await readTextFile(file, serviceListBytesMax)
      // The copy is empty until the first download.
      return text === '' && isUrl(this.#source) ? undefined : parseServiceList(text, this.#source)
    })
    if (services === undefined) return
    const rules = new Map<string, BlockedNames>()
    for (const service of this.#used.flatMap(id => services.get(id) ?? []))
      rules.set(service.id, await compile(service))
    this.#state = state
    this.#services = services
    this.#rules = rules
    this.#readProblem = undefined
  }

  #noteProblem(error: unknown): void {
    if (isFault(error)) this.#readProblem = error.message
    else this.#options.log.error({ err: error }, 'reading the list of services failed because of a bug')
  }
}

async function compile({ id, rules: lines }: Service): Promise<BlockedNames> {
  const matcher = lines.some(line => line.startsWith('/'))
    ? (await import('../filter/regular-expressions.ts')).createMatcher()
    : undefined
  const rules = createBlockedNames(`${sourcePrefix}${id}`, matcher)
  await runInSlices(readBlockList(lines.join('\n'), rules, { hasAddresses: false }))
  return rules
}

async function objectionTo(update: string): Promise<string | undefined> {
  try {
    const services = parseServiceList(await readTextFile(update, serviceListBytesMax), 'the list')
    return services.size === 0 ? 'it has no service' : undefined
  } catch (error) {
    if (!isFault(error)) throw error
    return error.message
  }
}
