// The main thread's side of the saved cache. It starts the saver thread when there is something to load or to save, and
// gives up all saved responses if that thread fails.

import { Worker } from 'node:worker_threads'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { variable } from '../../cache/store/layout.ts'
import type { OriginState } from '../../proxy/origin-state.ts'
import type { SavedResponses } from '../../proxy/other-edges.ts'
import type { CacheFolder } from './cache-folder.ts'
import type { SaverData } from './saver-thread.ts'

export interface SavedCacheOptions {
  readonly folder: CacheFolder
  readonly state: OriginState
  readonly recordBytesMax: number
  readonly bodies: SaverData['bodies']
  /** Time that a stop spends on responses that are not saved yet. */
  readonly stopMs: number
  readonly log: Pick<Log, 'error'>
}

const checkMs = 1000

export class SavedCache implements SavedResponses, AsyncDisposable {
  readonly hasEarlierResponses: boolean
  readonly purges: unknown
  readonly #options: SavedCacheOptions
  readonly #closing = new AbortController()
  readonly #stopChecking: () => void
  #saver: { readonly worker: Worker; readonly exited: Promise<void> } | undefined
  #isStopped = false
  #writing: Promise<void> | undefined

  constructor(options: SavedCacheOptions) {
    const { folder, state, log } = options
    this.#options = options
    this.hasEarlierResponses = folder.hasFiles
    this.purges = folder.purges
    const onError = (err: unknown): void =>
      log.error({ err }, 'the thread that saves the cache did not start')
    this.#stopChecking = startInterval(checkMs, async () => this.#startIfNeeded(), onError)
    void folder.removeLeftovers(this.#closing.signal)
    if (!this.hasEarlierResponses) return
    state.parts.saved.phase = 'listing'
    this.#start()
  }

  decide(isTrusted: boolean): void {
    this.#options.state.parts.saved.verdict = isTrusted ? 'trusted' : 'refused'
  }

  async save(purges: string): Promise<void> {
    const { folder, state } = this.#options
    await state.parts.saved.flush()
    if (this.#closing.signal.aborted) throw new Fault('net/unreachable', 'this edge is stopping')
    // The first attempt may have failed.
    if (state.parts.saved.phase === 'abandoned') await folder.invalidate()
    this.#writing = folder.writePurges(purges)
    await this.#writing
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#startIfNeeded()
    this.#stopChecking()
    this.#closing.abort()
    await this.#writing?.catch(withoutFault)
    if (this.#saver === undefined) return
    const { worker, exited } = this.#saver
    worker.ref()
    worker.once('message', () => {
      this.#isStopped = true
      void worker.terminate()
    })
    worker.postMessage(this.#options.stopMs)
    await exited
  }

  #startIfNeeded(): void {
    const { folder, state, recordBytesMax } = this.#options
    const hasResponses = state.parts.entries.table.get(variable.changes) > 0
    if (hasResponses && recordBytesMax > 0 && folder.isValid && this.#saver === undefined) this.#start()
  }

  #start(): void {
    const { folder, state, recordBytesMax, bodies, log } = this.#options
    this.#stopChecking()
    const { memory, release } = state.invite()
    const workerData: SaverData = {
      memory,
      bodies,
      records: { folder: folder.records, bytesMax: recordBytesMax },
    }
    const worker = new Worker(new URL('./saver-thread.ts', import.meta.url), {
      workerData,
      trackUnmanagedFds: false,
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    })
    worker.on('error', err => log.error({ err }, 'saving the cache failed; it will be empty after a restart'))
    const exited = new Promise(resolve => worker.once('exit', resolve)).then(async () => {
      release()
      if (!this.#isStopped) await folder.invalidate().catch(() => {})
      state.parts.saved.phase = 'abandoned'
      if (!this.#isStopped) void folder.removeLeftovers(this.#closing.signal)
    })
    worker.unref()
    this.#saver = { worker, exited }
  }
}
