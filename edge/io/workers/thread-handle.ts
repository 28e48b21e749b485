// The main thread's side of one thread of the HTTP server.

import { Worker } from 'node:worker_threads'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { ServeOptions } from '../server.ts'
import { RequestHost } from './main-thread-requests.ts'
import { fromBatches, inBatches } from './message-batches.ts'
import {
  type FromThread,
  type ListenRequest,
  receivedError,
  type ThreadData,
  type ToThread,
} from './messages.ts'

export interface ThreadOptions extends Pick<ServeOptions, 'ingress' | 'log' | 'meter' | 'onResponse'> {
  /** One number, which changes with everything that responses depend on. */
  readonly version: Int32Array<SharedArrayBuffer>
  readonly edgeName?: string
  readonly secureOf: (server: number) => ServeOptions['secure']
  readonly ticketKeys: (now: number) => Buffer
}

export class Thread {
  readonly #options: ThreadOptions
  readonly #host: RequestHost
  readonly #opening = new Map<number, PromiseWithResolvers<void>>()
  readonly #closing = new Map<number, PromiseWithResolvers<void>>()
  readonly worker: Worker
  /** Why it ended. */
  error: Error | undefined

  constructor(options: ThreadOptions) {
    const { version, ingress, edgeName } = options
    this.#options = options
    const clock = { now: realClock.now(), machineNs: process.hrtime.bigint() }
    const workerData: ThreadData = { version: version.buffer, edgeName, clock }
    this.worker = new Worker(new URL('./http-thread.ts', import.meta.url), { name: 'http', workerData })
    this.#host = new RequestHost(ingress, () => Atomics.load(version, 0), this.post)
    this.worker.on(
      'message',
      fromBatches<FromThread>(message => this.#receive(message)),
    )
    this.worker.on('error', error => {
      this.error = error instanceof Error ? error : new Error(String(error))
    })
    this.worker.once('exit', () => this.#end())
  }

  readonly post = inBatches<ToThread>((message, transfer = []) => this.worker.postMessage(message, transfer))

  /** Throws what `listenTcp` throws. */
  listen(request: ListenRequest): Promise<void> {
    const opening = Promise.withResolvers<void>()
    this.#opening.set(request.server, opening)
    this.post({ kind: 'listen', request })
    return opening.promise
  }

  /** Also resolves if the thread ends. */
  close(server: number, deadlineMs: number): Promise<void> {
    const closing = Promise.withResolvers<void>()
    this.#closing.set(server, closing)
    this.post({ kind: 'close', server, deadlineMs })
    return closing.promise
  }

  #end(): void {
    const reason = new Fault('net/unreachable', 'The thread that had this connection ended.')
    this.#host.abandon(reason)
    for (const { reject } of this.#opening.values()) reject(this.error ?? reason)
    for (const { resolve } of this.#closing.values()) resolve()
  }

  #receive(message: FromThread): void {
    const { meter, log, onResponse, secureOf } = this.#options
    switch (message.kind) {
      case 'request':
        void this.#host.begin(message)
        break
      case 'abort':
        this.#host.abort(message)
        break
      case 'tunnel':
        this.#host.tunnel(message.id)
        break
      case 'certificate':
        void this.#certificate(message)
        break
      case 'handshake':
        secureOf(message.server)?.onHandshake?.(message.client, message.rttMs)
        break
      case 'counts':
        for (const [name, by] of Object.entries(message.counts)) meter.count(name, by)
        for (const { host, client, path, status, fields, from, count, bytes } of message.responses) {
          const response = {
            status,
            fields,
            body: undefined,
            sizeBytes: undefined,
            source: () => from && { from },
          }
          for (let i = 0; i < count; i++) onResponse?.(host, response, i === 0 ? bytes : 0, client, path)
        }
        break
      case 'log':
        log[message.level](message.fields, message.text)
        break
      case 'listening':
        if (message.error === undefined) this.#opening.get(message.server)?.resolve()
        else this.#opening.get(message.server)?.reject(receivedError(message.error))
        this.#opening.delete(message.server)
        break
      case 'closed':
        this.#closing.get(message.server)?.resolve()
        this.#closing.delete(message.server)
        break
      default:
        this.#host.receive(message)
    }
  }

  async #certificate({ id, server, name, isChallenge }: FromThread & { kind: 'certificate' }): Promise<void> {
    const { log, secureOf, ticketKeys } = this.#options
    const certificates = secureOf(server)?.certificates
    let certificate: { chain: string; key: string } | undefined
    try {
      const found = await (isChallenge ? certificates?.challenge?.(name ?? '') : certificates?.find(name))
      certificate = found && { chain: found.chain, key: found.key }
    } catch (error) {
      log.error({ err: error, serverName: name }, 'a certificate cannot be used')
    }
    this.post({ kind: 'certificate', id, certificate, ticketKeys: ticketKeys(realClock.now()) })
  }
}
