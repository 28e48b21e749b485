// The main thread's side of the workers: starts and replaces them, and opens their listeners.
//
// Several threads have sockets of their own on the same ports. A single one binds as any server does, so it needs no
// SO_REUSEPORT, which macOS and Windows lack.

import { createServer } from 'node:net'
import type { Worker, WorkerOptions } from 'node:worker_threads'
import { within } from '../../../base/concurrency/within.ts'
import { keepAliveClock, realClock } from '../../../base/io/clock.ts'
import { envWithCompileCache } from '../../../base/io/compile-cache.ts'
import { reportListenerChange, takeSockets } from '../../../base/io/inherited-sockets.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { type ListenAddress, listenTcp } from '../../../base/io/listen.ts'
import { addressCheckMs, isMissingIpv6 } from '../../../base/io/missing-address.ts'
import { SharedCounts, shareCounts } from '../../../base/io/threads/joint-counts.ts'
import { Link } from '../../../base/io/threads/link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { shareLog } from '../../../base/io/threads/thread-log.ts'
import { shareMeter, type ThreadMeters } from '../../../base/io/threads/thread-meter.ts'
import type { Handler } from '../../semantics/message.ts'
import { defaultLimits } from '../http-limits.ts'
import type { HttpServer, ServeOptions } from '../server.ts'
import { createBusyCheck } from './busy-threads.ts'
import { createSharedLimits } from './cross-thread-limits.ts'
import { answerRequests } from './main-thread-requests.ts'
import { shareCertificates } from './thread-certificates.ts'
import {
  closeServer,
  type ListenRequest,
  listen,
  roundTrips,
  setLimits,
  stopThread,
  type ThreadData,
} from './thread-protocol.ts'
import { watchThread } from './watch-thread.ts'

export interface HttpWorkersOptions extends Pick<ServeOptions, 'log' | 'meter'> {
  readonly count: number
  /** Begins with one thread, and doubles their number, up to `count`, whenever all are busy. */
  readonly startsOnDemand?: boolean
  /** Whether a further thread would load another release, whose messages may differ. */
  readonly isScriptReplaced?: () => boolean
  /** Starts a script that creates an `HttpThread`. */
  readonly spawn: (options: WorkerOptions) => Worker
}

export type Serve = (
  options: Pick<ServeOptions, 'address' | 'port' | 'limits' | 'secure' | 'identity'>,
) => Promise<HttpServer>

interface Thread {
  readonly worker: Worker
  readonly link: Link
  error?: unknown
  cancelRestart?: () => void
}

/** Minimum time between two starts of a thread, so that a lasting cause does not take a core. */
const restartMs = 1000
/** Time for a thread to close its parts, before it is terminated. */
const stopMs = 5000
const busyCheckMs = 1000

export class HttpWorkers implements AsyncDisposable {
  readonly group = new ThreadGroup()
  readonly meters: ThreadMeters
  readonly #options: HttpWorkersOptions
  readonly #log: Disposable
  readonly #threads: Thread[] = []
  readonly #servers = new Map<number, ListenRequest>()
  /** By the number of the server. One that is closing still needs certificates for its last handshakes. */
  readonly #secures: ServeOptions['secure'][] = []
  readonly #startedCount = new Int32Array(new SharedArrayBuffer(4))
  #stopping: Promise<void> | undefined
  #stopGrowing = (): void => {}

  constructor(options: HttpWorkersOptions) {
    const { group } = this
    this.#options = options
    this.#log = shareLog(group, options.log)
    this.meters = shareMeter(group, options.meter)
    if (options.count > 1) shareCounts(group, 'http', new SharedCounts())
    shareCertificates(group, server => this.#secures[server]!.certificates)
    group.handle(roundTrips, all => {
      for (const [server, client, rttMs] of all) this.#secures[server]?.onHandshake?.(client, rttMs)
    })
    this.#growTo(options.startsOnDemand ? 1 : options.count)
    if (this.#threads.length < options.count) this.#growOnDemand()
  }

  get workers(): readonly Worker[] {
    return this.#threads.filter(({ link }) => !link.isClosed).map(({ worker }) => worker)
  }

  /** Sets the handler for the requests that the threads pass on. */
  answerWith(ingress: Handler): void {
    this.group.each(link => answerRequests(link, ingress))
  }

  /** As `serveHttp`. The limits hold for all threads together. */
  readonly serve: Serve = async ({ address, port: wanted, secure, identity, limits: given }) => {
    const { count } = this.#options
    const isSharedPort = count > 1
    const at = { address, port: wanted }
    const inherited = takeSockets('tcp', at, count, true)
    // Clients may be waiting at each of these sockets.
    this.#growTo(inherited.length)
    if (isSharedPort && inherited.length === 0) at.port = await freePort(secure ? 'HTTPS' : 'HTTP', at)
    const server = this.#secures.push(secure) - 1
    const limits = { ...defaultLimits, ...given }
    const shared = isSharedPort ? createSharedLimits(server, count) : undefined
    const request = { ...at, isSharedPort, server, limits, shared, identity, isSecure: secure !== undefined }
    const close = async (deadlineMs: number): Promise<void> => {
      this.#servers.delete(server)
      // `settled` would wait for a broadcast, and the responses that are draining wait for `settled`.
      const calls = this.#threads.map(({ link }) => link.call(closeServer, { server, deadlineMs }))
      await within(keepAliveClock, deadlineMs + stopMs, Promise.allSettled(calls))
    }
    this.#servers.set(server, request)
    const results = await Promise.allSettled(
      this.#threads.map((thread, index) => listenIn(thread, { ...request, descriptor: inherited[index] })),
    )
    for (const result of results) {
      if (result.status === 'fulfilled') request.port = result.value
      else {
        await close(0)
        throw result.reason
      }
    }
    return {
      port: request.port,
      close,
      setLimits: changed => {
        Object.assign(limits, changed)
        void this.group.broadcast(setLimits, { server, limits: changed })
      },
    }
  };

  /** Ends the threads after their last reports. Close the servers first. */
  [Symbol.asyncDispose](): Promise<void> {
    return (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    this.#stopGrowing()
    for (const { cancelRestart } of this.#threads) cancelRestart?.()
    await within(
      keepAliveClock,
      stopMs,
      Promise.allSettled(this.#threads.map(({ link }) => link.call(stopThread, undefined))),
    )
    await Promise.all(this.#threads.map(({ worker }) => worker.terminate()))
    this.#log[Symbol.dispose]()
  }

  #growOnDemand(): void {
    const { log, count, isScriptReplaced } = this.#options
    const areBusy = createBusyCheck()
    const check = async (): Promise<void> => {
      if (this.#servers.size === 0 || !areBusy(this.#threads.map(({ worker }) => worker))) return
      if (isScriptReplaced?.()) {
        log.warn({}, 'the HTTP threads are busy, and the program has been replaced: restart it to get more')
        return this.#stopGrowing()
      }
      this.#growTo(Math.min(count, 2 * this.#threads.length))
      log.info({ threads: this.#threads.length }, 'the HTTP threads are busy: starting more')
    }
    this.#stopGrowing = startInterval(busyCheckMs, check, err =>
      log.error({ err }, 'cannot start an HTTP thread'),
    )
  }

  #growTo(count: number): void {
    while (this.#threads.length < count) this.#start(this.#threads.length)
    this.#startedCount[0] = this.#threads.length
    if (this.#threads.length === this.#options.count) this.#stopGrowing()
  }

  #start(threadIndex: number): void {
    const { log, meter, spawn } = this.#options
    const startedAt = performance.now()
    const worker = spawn({
      name: 'http',
      workerData: { startedCount: this.#startedCount } satisfies ThreadData,
      env: envWithCompileCache(),
      // A cached file outlives the thread that opened it.
      trackUnmanagedFds: false,
      // V8 uses two thirds of it for the two halves. Its default is eight times as large.
      resourceLimits: { maxYoungGenerationSizeMb: 24 },
    })
    const thread: Thread = { worker, link: new Link(worker) }
    this.#threads[threadIndex] = thread
    worker.on('error', error => {
      thread.error = error
    })
    thread.link.onClose(() => {
      if (this.#stopping !== undefined) return
      reportListenerChange()
      meter.count('http.workers.restarted')
      log.error({ err: thread.error }, 'a thread of the HTTP server exited: starting a replacement')
      const waitMs = Math.max(0, startedAt + restartMs - performance.now())
      thread.cancelRestart = keepAliveClock.after(waitMs, () => this.#start(threadIndex))
    })
    this.group.add(thread.link)
    const replace = (error: unknown): void => {
      thread.error = error
      void worker.terminate()
    }
    watchThread(thread.link, realClock, () => replace(new Error('the thread has not answered for a minute')))
    const reopen = async (request: ListenRequest): Promise<void> => {
      const isMissing = await isMissingIpv6(request.address)
      if (thread.link.isClosed || !this.#servers.has(request.server)) return
      if (isMissing) realClock.after(addressCheckMs, () => void reopen(request).catch(replace))
      else await listenIn(thread, request).then(reportListenerChange)
    }
    for (const request of this.#servers.values()) reopen(request).catch(replace)
  }
}

/** Throws what `listenTcp` throws, or the error that ended the thread. */
function listenIn(thread: Thread, request: ListenRequest): Promise<number> {
  return thread.link.call(listen, request).catch(error => {
    throw thread.error ?? error
  })
}

/** A shared port would also be shared with another program, so this finds out that it is free. */
async function freePort(protocol: string, at: ListenAddress): Promise<number> {
  const probe = createServer(socket => socket.destroy())
  const port = await listenTcp(probe, protocol, at)
  await new Promise(resolve => probe.close(resolve))
  return port
}
