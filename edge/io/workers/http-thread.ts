// The listeners of a worker, which the main thread controls (http-workers.ts).

import { parentPort, workerData } from 'node:worker_threads'
import { openCounts, type SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import { Link } from '../../../base/io/threads/link.ts'
import { openThreadLog } from '../../../base/io/threads/thread-log.ts'
import { openThreadMeter } from '../../../base/io/threads/thread-meter.ts'
import type { Handler } from '../../semantics/message.ts'
import { type HttpServer, type ServeOptions, serveHttp } from '../server.ts'
import { openSharedLimits } from './cross-thread-limits.ts'
import { RemoteHandler } from './remote-handler.ts'
import { ThreadCertificates } from './thread-certificates.ts'
import {
  closeServer,
  type ListenRequest,
  listen,
  type RoundTrip,
  roundTrips,
  setLimits,
  stopThread,
  type ThreadData,
} from './thread-protocol.ts'
import { ping } from './watch-thread.ts'

export type Pipeline = Pick<
  ServeOptions,
  'ingress' | 'onResponse' | 'onTunnelBytes' | 'onFailure' | 'requestLog'
>

export class HttpThread {
  readonly #link = new Link(parentPort!)
  readonly #meter = openThreadMeter(this.#link)
  readonly #remote = new RemoteHandler(this.#link)
  readonly #roundTrips: RoundTrip[] = []
  #counts: Promise<SharedCounts> | undefined
  readonly context = {
    threadCount: (): number => (workerData as ThreadData).startedCount[0]!,
    link: this.#link,
    log: openThreadLog(this.#link),
    meter: this.#meter.meter,
    onReport: this.#meter.onReport,
    stack: new AsyncDisposableStack(),
  }

  constructor() {
    const { link, stack, onReport } = this.context
    onReport(() => {
      if (this.#roundTrips.length > 0) link.send(roundTrips, this.#roundTrips.splice(0))
    })
    link.handle(ping, () => {})
    link.handle(stopThread, async () => {
      // A part that fails to close must not cost the last counts.
      this.#meter.report()
      await stack.disposeAsync().finally(this.#meter.report)
    })
  }

  readonly askMain: Handler = request => this.#remote.ask(request)

  /** No listener opens before this call. */
  serve(pipeline: Pipeline): void {
    const servers = new Map<number, Promise<HttpServer | undefined>>()
    this.#link.handle(listen, async request => {
      const opening = this.#open(request, pipeline)
      servers.set(
        request.server,
        opening.catch(() => undefined),
      )
      return (await opening).port
    })
    this.#link.handle(setLimits, async ({ server, limits }) => (await servers.get(server))?.setLimits(limits))
    this.#link.handle(closeServer, async ({ server, deadlineMs }) => {
      await (await servers.get(server))?.close(deadlineMs)
      this.#meter.report()
    })
  }

  async #open(
    { server, shared, isSecure, ...options }: ListenRequest,
    { ingress, onResponse, onTunnelBytes, onFailure, requestLog }: Pipeline,
  ): Promise<HttpServer> {
    const { link, log, meter } = this.context
    const certificates = isSecure && new ThreadCertificates(link, server)
    return serveHttp({
      ...options,
      log,
      meter,
      ingress,
      requestLog,
      onTunnelBytes,
      onFailure,
      budgets:
        shared && openSharedLimits(shared, await (this.#counts ??= openCounts(link, 'http')), options.limits),
      onResponse: (host, response, bytes, client, path, request, trace) => {
        this.#remote.release(response)
        onResponse?.(host, response, bytes, client, path, request, trace)
      },
      ...(certificates && {
        secure: {
          certificates,
          ticketKeys: () => certificates.ticketKeys,
          onHandshake: (client, rttMs) => void this.#roundTrips.push([server, client, rttMs]),
        },
      }),
    })
  }
}
