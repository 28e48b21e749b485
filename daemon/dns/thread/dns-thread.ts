// Starts the DNS thread, publishes changes to it, and replaces it if it ends.

import { Worker } from 'node:worker_threads'
import { within } from '../../../base/concurrency/within.ts'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { envWithCompileCache } from '../../../base/io/compile-cache.ts'
import { passSockets, reportListenerChange } from '../../../base/io/inherited-sockets.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { Link } from '../../../base/io/threads/link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { shareLog } from '../../../base/io/threads/thread-log.ts'
import type { EdgeContext } from '../../../services/edge-context.ts'
import { type ThreadData, toThread } from './messages.ts'
import { type PublishedState, Publisher } from './publisher.ts'

interface Options extends Pick<EdgeContext, 'log'>, Omit<ThreadData, 'lastSent'> {
  readonly state: PublishedState
  readonly isOnlyEdge?: () => boolean
}

interface Running {
  readonly worker: Worker
  readonly link: Link
  readonly publisher: Publisher
}

/** Delay of the changes that have no event, such as distances and verdicts. */
const pollMs = 200
/** An only edge has no edges to choose between. */
const onlyEdgePollMs = 1000
const restartMs = 500
const closeMsMax = 5000

export class DnsThread implements AsyncDisposable {
  readonly group = new ThreadGroup()
  readonly #options: Options
  readonly #sharedLog: Disposable
  readonly #stopPolling: () => void
  #running: Running
  #isListening = false
  #isScheduled = false

  constructor(options: Options) {
    this.#options = options
    this.#sharedLog = shareLog(this.group, options.log)
    this.#running = this.#start()
    this.#stopPolling = startInterval(
      () => (options.isOnlyEdge?.() ? onlyEdgePollMs : pollMs),
      async () => this.changed(),
      err => options.log.error({ err }, 'updating the DNS thread failed because of a bug'),
    )
  }

  /** Throws the Faults of `openTransports`. */
  async listen(): Promise<void> {
    const { settings } = this.#options
    const ports = [settings['dns.port'], settings['dns.tlsPort'], settings['dns.httpsPort']]
    await this.#running.link.call(toThread.listen, passSockets(ports))
    this.#isListening = true
  }

  /** Publishes when the calling code has finished its change, and before anybody can await and confirm that change. */
  changed(labels: Iterable<string> = []): void {
    this.#running.publisher.add(labels)
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      this.#require(this.#running, this.#running.publisher.publish())
    })
  }

  reload(): void {
    this.#running.link.send(toThread.settings, this.#options.settings)
    this.#running.link.flush()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { worker, link } = this.#running
    this.#isListening = false
    this.#stopPolling()
    await within(realClock, closeMsMax, link.call(toThread.close, undefined).catch(withoutFault))
    await worker.terminate()
    this.#sharedLog[Symbol.dispose]()
  }

  #start(): Running {
    const { log, state, settings, protection, hasStartPage } = this.#options
    const lastSent = new Int32Array(new SharedArrayBuffer(4))
    const worker = new Worker(new URL('./main.ts', import.meta.url), {
      name: 'dns',
      env: envWithCompileCache(),
      workerData: { settings, protection, hasStartPage, lastSent } satisfies ThreadData,
      // The thread closes descriptors that the process has inherited.
      trackUnmanagedFds: false,
      // The objects of a query die at once, so a larger space would only take memory.
      resourceLimits: { maxYoungGenerationSizeMb: 12 },
    })
    const link = new Link(worker)
    const running = { worker, link, publisher: new Publisher(link, state, lastSent) }
    worker.on('error', err => log.error({ err }, 'the DNS thread failed'))
    link.onClose(reportListenerChange)
    link.onClose(() => realClock.after(restartMs, () => this.#replace()))
    this.group.add(link)
    this.#require(running, running.publisher.publishAll())
    return running
  }

  #replace(): void {
    if (!this.#isListening) return
    this.#options.log.warn('starting a new DNS thread')
    this.#running = this.#start()
    this.#require(this.#running, this.#running.link.call(toThread.listen, []).then(reportListenerChange))
  }

  /** A thread that has missed an update would give wrong answers, so it is replaced. */
  #require({ worker, link }: Running, step: Promise<void>): void {
    step.catch(err => {
      if (link.isClosed) return
      this.#options.log.error({ err }, 'the DNS thread failed')
      void worker.terminate()
    })
  }
}
