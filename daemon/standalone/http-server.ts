// `inxt serve files|proxy|car`: an edge's HTTP server without a network. It serves a folder, caches an origin, or is a
// gateway for CAR files.
//
// The server, its limits and its request pipeline are those of an edge, which makes comparisons with other servers
// fair.

import { Fault } from '../../base/fault.ts'
import { listenAddressText } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { createLog, type Log } from '../../base/io/log.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import { logRenamed, readSettings } from '../../config/io/read-settings.ts'
import type { SecureOptions } from '../../edge/io/tls/accept-tls.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { followCertificate, readCertificate } from '../certificates/certificate-files.ts'
import { HttpListeners } from '../http/http-listeners.ts'
import { openProxy } from '../http/origins.ts'
import { withLimitLog } from '../http/refused-requests-log.ts'
import { httpThreads } from '../io/http-threads.ts'
import { shutdownSignal } from '../io/shutdown-signal.ts'
import { printLine } from '../io/stdout.ts'
import { openCarGateway } from './car-gateway.ts'
import { openSiteFolder } from './site-folder.ts'

export interface StandaloneHttpOptions {
  readonly http: readonly string[]
  readonly https: readonly string[]
  readonly origin?: string
  readonly site?: string
  readonly car: readonly string[]
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly logLevel?: string
  readonly config?: string
  readonly set: readonly string[]
}

/** Runs until a signal. Faults: input/invalid, config/*, net/port-taken, and those of what is served. */
export async function serveHttpStandalone(options: StandaloneHttpOptions): Promise<void> {
  const { settings, renamed } = await readSettings(options)
  const log = createLog({ name: 'standalone', level: options.logLevel ?? 'info' })
  logRenamed(renamed, log)
  const meter = createMeter()
  const stopped = shutdownSignal()
  await using stack = new AsyncDisposableStack()
  let changed = (): void => {}
  const context = { settings, meter, log, stack, onReloaded: () => changed() }
  const ingress = await handlerFor(options, context)
  const secure = await secureFor(options, context)
  const threads = httpThreads(settings, { ingress, log, meter: withLimitLog(meter, log) })
  changed = threads.changed
  const http = options.http.length + options.https.length > 0 ? options.http : ['127.0.0.1']
  const listeners = [
    ...http.map(text => ({ text, flag: '--http', standardPort: 8080, protocol: 'HTTP', tls: undefined })),
    ...options.https.map(text => ({
      text,
      flag: '--https',
      standardPort: 8443,
      protocol: 'HTTPS',
      tls: secure,
    })),
  ]
  const servers = new HttpListeners(context, threads.serve)
  const addresses: string[] = []
  for (const { text, flag, standardPort, protocol, tls } of listeners) {
    const address = parseListenAddress(flag, text, standardPort)
    const server = await servers.open(address, tls)
    addresses.push(`${protocol} ${listenAddressText({ ...address, port: server.port })}`)
  }
  await servers.openHttp3()
  printLine(`ready: ${addresses.join(', ')}`)
  log.info({ why: await stopped, counts: meter.read() }, 'the HTTP server stops')
}

interface ServerContext {
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
  readonly onReloaded: () => void
}

function handlerFor(
  { origin, site, car }: StandaloneHttpOptions,
  context: ServerContext,
): Promise<Handler> | Handler {
  const count = Number(origin !== undefined) + Number(site !== undefined) + Number(car.length > 0)
  if (count !== 1) {
    throw new Fault('input/invalid', `an HTTP server needs one thing to serve; ${count} are given`, {
      hint: 'Use `inxt serve files FOLDER`, `inxt serve proxy URL` or `inxt serve car FILE`.',
    })
  }
  if (origin !== undefined) return openProxy(origin, context)
  return site !== undefined
    ? openSiteFolder({ folder: site, ...context })
    : openCarGateway({ files: car, ...context })
}

/** One certificate for every server name. It is read again when its files change. */
async function secureFor(
  { https, tlsCert, tlsKey }: StandaloneHttpOptions,
  { log, stack }: ServerContext,
): Promise<SecureOptions | undefined> {
  if (https.length === 0) return undefined
  if (tlsCert === undefined || tlsKey === undefined)
    throw new Fault('input/invalid', '--https needs --tls-cert and --tls-key')
  const files = { chainFile: tlsCert, keyFile: tlsKey }
  let certificate: Certificate = await readCertificate(files)
  const renew = (next: Certificate): void => {
    certificate = next
  }
  stack.use(await followCertificate(() => files, [{ renew }], log))
  return { certificates: { find: () => certificate } }
}
