// A thread of the HTTP server: has the connections with their TLS, and answers by remote-handler.ts.

import { parentPort, workerData } from 'node:worker_threads'
import { LRUCache } from 'lru-cache'
import { type Clock, realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import { ConcurrentRateLimiter } from '../../../base/limits/concurrent-rate-limiter.ts'
import { type HttpServer, serveHttp } from '../server.ts'
import type { SecureOptions } from '../tls/accept-tls.ts'
import { KnownFiles } from './known-files.ts'
import { fromBatches, inBatches } from './message-batches.ts'
import { type FromThread, type ListenRequest, sentError, type ThreadData, type ToThread } from './messages.ts'
import { RemoteHandler } from './remote-handler.ts'
import { createReport } from './thread-counts.ts'

const { version, edgeName, clock: mainClock } = workerData as ThreadData
const post = inBatches<FromThread>((message, transfer = []) => parentPort!.postMessage(message, transfer))

/** Agrees with the clock of the main thread, since both compare times in shared memory. */
const offsetMs = mainClock.now + Number(process.hrtime.bigint() - mainClock.machineNs) / 1e6 - realClock.now()
const clock: Clock = { now: () => realClock.now() + offsetMs, after: realClock.after }

const report = createReport(clock, post)
const remote = new RemoteHandler(new KnownFiles(new Int32Array(version), edgeName), post)
const servers = new Map<number, HttpServer>()

const logAs =
  (level: (FromThread & { kind: 'log' })['level']) =>
  (fields: Readonly<Record<string, unknown>>, text: string): void =>
    post({
      kind: 'log',
      level,
      text,
      fields: { ...fields, ...('err' in fields && { err: sentError(fields.err) }) },
    })
/** The methods that the server uses. */
const log = { debug: logAs('debug'), info: logAs('info'), warn: logAs('warn'), error: logAs('error') }

const certificates = new Map<number, (found: ToThread & { kind: 'certificate' }) => void>()
/** Equal certificates must be one object, because TLS contexts are cached by it. */
const known = new LRUCache<string, Certificate>({ max: 1000 })
let ticketKeys = Buffer.alloc(48)
let questions = 0

async function certificate(
  server: number,
  name: string | undefined,
  isChallenge: boolean,
): Promise<Certificate | undefined> {
  const id = questions++
  const found = await new Promise<ToThread & { kind: 'certificate' }>(resolve => {
    certificates.set(id, resolve)
    post({ kind: 'certificate', id, server, name, isChallenge })
  })
  if (!ticketKeys.equals(found.ticketKeys)) ticketKeys = Buffer.from(found.ticketKeys)
  if (found.certificate === undefined) return undefined
  const { chain, key } = found.certificate
  const text = chain + key
  const before = known.get(text)
  if (before !== undefined) return before
  known.set(text, found.certificate)
  return found.certificate
}

function secureOptions({ server, rates, limits }: ListenRequest): SecureOptions {
  const { handshakesPerClientPerS, handshakesPerClientBurst } = limits
  return {
    certificates: {
      find: name => certificate(server, name, false),
      challenge: name => certificate(server, name, true),
    },
    onHandshake: (client, rttMs) => post({ kind: 'handshake', server, client, rttMs }),
    ticketKeys: () => ticketKeys,
    rates: new ConcurrentRateLimiter(rates.handshakes, handshakesPerClientPerS, handshakesPerClientBurst),
  }
}

async function listen(request: ListenRequest): Promise<void> {
  const { server, address, port, descriptor, limits, rates, isSecure } = request
  const { requestsPerClientPerS, requestsPerClientBurst } = limits
  try {
    const opened = await serveHttp({
      address,
      port,
      descriptor,
      limits,
      clock,
      isSharedPort: true,
      meter: report.meter,
      log: log as unknown as Log,
      ingress: remote.handlerOf(report.answered),
      requests: new ConcurrentRateLimiter(rates.requests, requestsPerClientPerS, requestsPerClientBurst),
      onResponse(host, response, bytes, client, path) {
        remote.release(response)
        report.response(host, response, bytes, client, path)
      },
      ...(isSecure && { secure: secureOptions(request) }),
    })
    servers.set(server, opened)
    post({ kind: 'listening', server })
  } catch (error) {
    post({ kind: 'listening', server, error: sentError(error) })
  }
}

async function close(server: number, deadlineMs: number): Promise<void> {
  await servers.get(server)?.close(deadlineMs)
  servers.delete(server)
  report.send()
  post({ kind: 'closed', server })
}

function receive(message: ToThread): void {
  if (message.kind === 'listen') void listen(message.request)
  else if (message.kind === 'limits') servers.get(message.server)?.setLimits(message.limits)
  else if (message.kind === 'close') void close(message.server, message.deadlineMs)
  else if (message.kind === 'certificate') {
    certificates.get(message.id)?.(message)
    certificates.delete(message.id)
  } else remote.receive(message)
}

parentPort!.on('message', fromBatches(receive))
