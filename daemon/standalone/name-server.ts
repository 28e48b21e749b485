// `inxt serve dns NAME=FILE…`: an authoritative name server for zone files, without a chain, other edges or a data
// folder.
//
// The responder and its transports are those of an edge, which makes comparisons with other name servers fair. Changed
// files are loaded again when they change, and all files on SIGHUP.

import { Fault, isFault } from '../../base/fault.ts'
import { type FileWatch, watchFiles } from '../../base/io/file-watcher.ts'
import { type ListenAddress, type Listener, listenAddressText } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { createLog, type Log } from '../../base/io/log.ts'
import { onReloadSignal, shutdownSignal } from '../../base/io/shutdown-signal.ts'
import { createMeter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import { logWarnings, readSettings } from '../../config/io/read-settings.ts'
import { createZoneResponder } from '../../resolver/authoritative/responder.ts'
import { signWhileServing } from '../../resolver/dnssec/io/online-signing.ts'
import { withQueryLog } from '../../resolver/io/query-log.ts'
import { serveTcp } from '../../resolver/io/tcp.ts'
import { serveTls, type TlsListener } from '../../resolver/io/tls.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { openJournalFiles } from '../../resolver/transfer/io/ixfr-journal-files.ts'
import { openTransfers, type Transfers } from '../../resolver/transfer/io/secondary-servers.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { openZoneFiles, type ZoneFile, type ZoneFiles } from '../../resolver/zone/io/zone-files.ts'
import { createZoneReader } from '../../resolver/zone/io/zone-reader.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import {
  type CertificateFiles,
  followCertificate,
  readCertificate,
} from '../../services/certificates/io/certificate-files.ts'
import { serveDoh } from '../dns/doh-server.ts'
import { answeringFrom, workersFrom } from '../dns/responder-options.ts'
import { printLine } from '../io/stdout.ts'
import type { EncryptedDnsOptions } from './name-server-certificate.ts'

export interface StandaloneOptions extends EncryptedDnsOptions {
  /** Entries of the form `example.com=FILE`. */
  readonly zone: readonly string[]
  readonly dns: readonly string[]
  readonly tlsCert?: string
  readonly tlsKey?: string
  /** File with the TSIG keys of secondary servers, in the format of `tsig-keygen`. */
  readonly tsigFile?: string
  /** Entries of the form `example.com=ADDRESS,ADDRESS`. */
  readonly transfer: readonly string[]
  /** Folder that keeps the differences between zone versions across restarts. */
  readonly journal?: string
  /** Folder with the keys of zones that are signed while answering. */
  readonly signOnline?: string
  /** Only the settings of this file that begin with `dns.` apply. */
  readonly config?: string
  readonly set: readonly string[]
}

const defaultDns = '127.0.0.1:5300'

/** Runs until a signal. Faults: input/invalid, config/*, net/port-taken. */
export async function serveDnsStandalone(options: StandaloneOptions): Promise<void> {
  const files = options.zone.map(zoneFileOf)
  const given = await readSettings(options)
  const { settings } = given
  const log = createLog({ name: 'standalone', level: 'info' })
  logWarnings(given, log)
  await using stack = new AsyncDisposableStack()
  const stopped = shutdownSignal()
  // Watching begins before the files are read, so that no change is missed.
  const opened = Promise.withResolvers<ZoneFiles>()
  let watchedFiles = (): readonly string[] => files.map(({ file }) => file)
  const reloadFile = (file: string): void => void opened.promise.then(zones => zones.reload(file))
  const watch = stack.use(await watchFiles(() => watchedFiles(), reloadFile, log))
  const { read } = stack.use(createZoneReader())
  const online =
    options.signOnline === undefined
      ? undefined
      : stack.use(await signWhileServing(options.signOnline, files, read, log))
  const zones = await openZoneFiles(files, online?.read ?? read, log)
  const digestOf = (zone: Zone): string | undefined =>
    zones.versions().find(version => version.zone === zone)?.digest
  const journal = options.journal === undefined ? undefined : openJournalFiles(options.journal, digestOf, log)
  const transfers = await openTransfers(options.transfer, options.tsigFile, zones.zones, log, journal)
  stack.use(transfers)
  const context = { options, settings, log, stack }
  const listeners = await listen(context, zones, transfers)
  const reload = async (file?: string): Promise<void> => {
    await zones.reload(file)
    transfers?.notify(listeners.dns)
  }
  watchedFiles = zones.files
  opened.resolve({ ...zones, reload })
  await followSignal(context, watch, listeners.encrypted)
  for (const { apex, serial, records } of zones.versions())
    printLine(`zone ${nameText(apex)} serial ${serial}, ${records} records`)
  printLine(`ready: ${listeners.addresses.join(', ')}`)
  transfers?.notify(listeners.dns)
  log.info({ why: await stopped }, 'the name server is stopping')
}

/** Parses `example.com=FILE`. */
function zoneFileOf(text: string): ZoneFile {
  const [, name, file] = /^([^=]+)=(.+)$/s.exec(text) ?? []
  if (name === undefined || file === undefined) {
    throw new Fault('input/invalid', `${text}: must be a zone name, an equals sign and a file`, {
      hint: 'For example: example.com=example.com.zone',
    })
  }
  return { apex: parseName(name.toLowerCase()), file }
}

interface ServerContext {
  readonly options: StandaloneOptions
  readonly settings: Settings
  readonly log: Log
  readonly stack: AsyncDisposableStack
}

interface Listeners {
  /** Addresses printed in the `ready: …` line. */
  readonly addresses: readonly string[]
  /** Secondary servers know this one by its addresses of plain DNS. */
  readonly dns: readonly ListenAddress[]
  /** Listeners whose certificate comes from files. */
  readonly encrypted: readonly TlsListener[]
}

async function listen(
  { options, settings, log, stack }: ServerContext,
  zones: ZoneFiles,
  transfers: Transfers | undefined,
): Promise<Listeners> {
  const meter = createMeter()
  const responderOptions = answeringFrom(settings, log)
  const responder = createZoneResponder({
    ...responderOptions,
    zones: zones.zones,
    meter,
    onBug: error => log.error({ err: error }, 'a DNS query failed because of a bug'),
  })
  const handler = transfers?.wrap(responder, meter, responderOptions.limit)
  const respond = withQueryLog(handler?.respond ?? responder, () => settings['dns.logPer1000'], log)
  const serveOptions = {
    respond,
    meter,
    log,
    workers: workersFrom(settings),
    connectionsMax: settings['dns.tcpConnectionsMax'],
    // The same value that clients receive as their idle timeout (RFC 7828).
    idleTimeoutMs: settings['dns.tcpIdleMs'],
  }
  const closeAtEnd = <T extends Listener>(listener: T): T => stack.adopt(listener, () => listener.close())
  const addresses: string[] = []
  const dns: ListenAddress[] = []
  for (const text of options.dns.length > 0 ? options.dns : [defaultDns]) {
    const address = parseListenAddress('--dns', text, 53)
    const transfer = handler && { transfer: handler.transfer }
    const port = await serveUdpAndTcp({ ...serveOptions, ...address, ...transfer }, closeAtEnd)
    dns.push({ ...address, port })
    addresses.push(`DNS ${listenAddressText({ ...address, port })}`)
  }
  const encrypted: TlsListener[] = []
  const isAutomatic = (options.domain ?? []).length > 0 && (options.tlsCert ?? options.tlsKey) === undefined
  const own = isAutomatic
    ? await (await import('./name-server-certificate.ts')).orderCertificate(
        options,
        { settings, meter, log, stack },
        encrypted,
      )
    : undefined
  const protocols = [
    { flag: '--dot', texts: options.dot, standardPort: 853, serve: serveTls, name: 'DoT' },
    { flag: '--doh', texts: options.doh, standardPort: 443, serve: serveDoh, name: 'DoH' },
  ]
  for (const { flag, texts, standardPort, serve, name } of protocols) {
    for (const text of texts) {
      const address = parseListenAddress(flag, text, standardPort)
      const certificate = own?.first ?? (await readCertificate(certificateFiles(options)))
      const listener = closeAtEnd(await serve({ ...serveOptions, ...address, certificate }))
      encrypted.push(listener)
      addresses.push(`${name} ${listenAddressText({ ...address, port: listener.port })}`)
    }
  }
  own?.start()
  return { addresses: [...addresses, ...(own?.addresses ?? [])], dns, encrypted: own ? [] : encrypted }
}

/** The system chooses a port that is free for UDP; where TCP is taken, it chooses again. */
const choicesMax = 32

/** Plain DNS over UDP and TCP at one port, which is returned. */
export async function serveUdpAndTcp(
  options: Parameters<typeof serveTcp>[0],
  closeAtEnd: <T extends Listener>(listener: T) => T,
): Promise<number> {
  for (let choice = 1; ; choice++) {
    const udp = await serveUdp(options)
    try {
      closeAtEnd(await serveTcp({ ...options, port: udp.port }))
      return closeAtEnd(udp).port
    } catch (error) {
      await udp.close()
      if (options.port > 0 || choice === choicesMax || !isFault(error, 'net/port-taken')) throw error
    }
  }
}

function certificateFiles({ tlsCert, tlsKey }: StandaloneOptions): CertificateFiles {
  if (tlsCert !== undefined && tlsKey !== undefined) return { chainFile: tlsCert, keyFile: tlsKey }
  throw new Fault('input/invalid', '--dot and --doh need --tls-cert and --tls-key, or --domain without them')
}

/** Loads zones and certificate again on SIGHUP, and the certificate when its files change. */
async function followSignal(
  { options, log, stack }: ServerContext,
  watch: FileWatch,
  encrypted: readonly TlsListener[],
): Promise<void> {
  if (encrypted.length > 0)
    stack.use(await followCertificate(() => certificateFiles(options), encrypted, log))
  const reload = (): void => {
    log.info('SIGHUP: reloading all files')
    watch.reportAll()
  }
  stack.defer(onReloadSignal(reload))
}
