// An HTTP server on several threads, for machines with several cores.
//
// Each thread has sockets of its own on the shared ports. It does the work of connections, TLS and parsing, and sends
// the files that it knows (known-files.ts). The main thread answers everything else, so sites, caches and routes exist
// once. A thread that ends with an error costs its connections only: another one takes its place.

import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import type { Worker } from 'node:worker_threads'
import { realClock } from '../../../base/io/clock.ts'
import { takeSockets } from '../../../base/io/inherited-sockets.ts'
import { type ListenAddress, listenTcp } from '../../../base/io/listen.ts'
import { createSharedRates } from '../../../base/limits/concurrent-rate-limiter.ts'
import { defaultLimits, type HttpLimits } from '../http-limits.ts'
import type { HttpServer, ServeOptions } from '../server.ts'
import { createTicketKeys } from '../tls/ticket-keys.ts'
import type { ListenRequest } from './messages.ts'
import { Thread } from './thread-handle.ts'

/** What all servers of the threads have in common. */
export type HttpWorkersOptions = Pick<ServeOptions, 'ingress' | 'log' | 'meter' | 'onResponse'> & {
  /** This is the `edgeName` of the ingress. */
  readonly edgeName?: string
}

export interface HttpWorkers {
  /** As `serveHttp`. Limits on connections and responses are divided among the threads. */
  serve(options: Pick<ServeOptions, 'address' | 'port' | 'limits' | 'secure'>): Promise<HttpServer>
  /** Must be called when earlier responses may no longer be right, such as after a change of a site. */
  changed(): void
  /** The threads, for tests. */
  threads(): readonly Worker[]
}

/** Between the end of a thread and the start of the next one, so that a lasting cause does not take a core. */
const restartMs = 200

export function createHttpWorkers(count: number, options: HttpWorkersOptions): HttpWorkers {
  const { log, meter } = options
  const version = new Int32Array(new SharedArrayBuffer(4))
  const servers = new Map<number, ListenRequest>()
  /** A server that is closing still needs certificates for its last handshakes. */
  const secures = new Map<number, ServeOptions['secure']>()
  const threads = new Map<Worker, Thread>()
  const ticketKeys = createTicketKeys()
  let serversCount = 0

  const start = (): Thread => {
    const thread = new Thread({
      ...options,
      version,
      ticketKeys,
      secureOf: server => secures.get(server),
    })
    threads.set(thread.worker, thread)
    thread.worker.once('exit', () => {
      threads.delete(thread.worker)
      if (servers.size === 0) return
      meter.count('http.workers.restarted')
      log.error({ err: thread.error }, 'a thread of the HTTP server ended: another one takes its place')
      realClock.after(restartMs, () => {
        if (servers.size === 0 || threads.size >= count) return
        const next = start()
        for (const request of servers.values())
          next
            .listen(request)
            .catch(error => log.error({ err: error }, 'a thread of the HTTP server cannot listen'))
      })
    })
    return thread
  }

  const close = async (server: number, deadlineMs: number): Promise<void> => {
    const isLast = servers.delete(server) && servers.size === 0
    await Promise.all([...threads.values()].map(thread => thread.close(server, deadlineMs)))
    secures.delete(server)
    if (isLast) await Promise.all([...threads.keys()].map(worker => worker.terminate()))
  }

  return {
    threads: () => [...threads.keys()],
    changed: () => void Atomics.add(version, 0, 1),
    async serve({ address, port, secure, limits: changed }) {
      const inherited = takeSockets('tcp', { address, port }, threads.size || count)
      const free = inherited.length > 0 ? port : await freePort(secure ? 'HTTPS' : 'HTTP', { address, port })
      const server = serversCount++
      const rates = {
        requests: createSharedRates(randomInt(2 ** 32)),
        handshakes: createSharedRates(randomInt(2 ** 32)),
      }
      let limits = { ...defaultLimits, ...changed }
      const request = (): ListenRequest => ({
        server,
        address,
        port: free,
        rates,
        isSecure: secure !== undefined,
        limits: divided(limits, count),
      })
      servers.set(server, request())
      secures.set(server, secure)
      if (threads.size === 0) for (let i = 0; i < count; i++) start()
      try {
        await Promise.all(
          [...threads.values()].map((thread, at) =>
            thread.listen({ ...request(), descriptor: inherited[at] }),
          ),
        )
      } catch (error) {
        await close(server, 0)
        throw error
      }
      return {
        port: free,
        setLimits(more) {
          limits = { ...limits, ...more }
          servers.set(server, request())
          for (const thread of threads.values())
            thread.post({ kind: 'limits', server, limits: divided(limits, count) })
        },
        close: deadlineMs => close(server, deadlineMs),
      }
    },
  }
}

/** A shared port would also be shared with another program, so this finds out that it is free. */
async function freePort(protocol: string, at: ListenAddress): Promise<number> {
  const probe = createServer()
  const port = await listenTcp(probe, protocol, at)
  await new Promise(resolve => probe.close(resolve))
  return port
}

/** The system spreads connections evenly. */
function divided(limits: HttpLimits, count: number): HttpLimits {
  const part = (total: number): number => Math.ceil(total / count)
  return {
    ...limits,
    connectionsMax: part(limits.connectionsMax),
    connectionsPerClientMax: part(limits.connectionsPerClientMax),
    answersMax: part(limits.answersMax),
    waitingBytesMax: part(limits.waitingBytesMax),
    requestsPerLocalClientPerS: part(limits.requestsPerLocalClientPerS),
  }
}
