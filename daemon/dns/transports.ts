// The DNS transports of an edge: UDP and TCP on one port, and TLS and HTTPS if the operator has a certificate.
//
// All use the same responder, so that a name has one answer. The encrypted transports are off by default: their
// certificate must be for the name under which clients know the edge, which only the operator can get.

import { Fault } from '../../base/fault.ts'
import type { Listener } from '../../base/io/listen.ts'
import { readAtStart } from '../../base/io/setting-file.ts'
import { type Certificate, requireUsable } from '../../base/io/tls-parameters.ts'
import { listenOnAll } from '../../base/io/wildcard-listeners.ts'
import type { Settings } from '../../config/all-settings.ts'
import { listenAddresses } from '../../config/listen-addresses.ts'
import { type ServeTcpOptions, serveTcp } from '../../resolver/io/tcp.ts'
import { type ServeTlsOptions, serveTls, type TlsListener } from '../../resolver/io/tls.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import {
  type CertificateFiles,
  followCertificate,
  readCertificate,
} from '../../services/certificates/io/certificate-files.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { workersFrom } from './responder-options.ts'

type TransportContext = Pick<EdgeContext, 'settings' | 'meter' | 'log' | 'stack' | 'onReload' | 'isProven'>

/** Every handshake fails until the files are corrected. */
const noCertificate: Certificate = { chain: '', key: '' }

/** Throws Fault `net/port-taken`; `config/invalid` or `config/unreadable` for the certificate. */
export async function openTransports(
  context: TransportContext,
  { respond, transfer }: Pick<ServeTcpOptions, 'respond' | 'transfer'>,
  onHandshake?: ServeTlsOptions['onHandshake'],
): Promise<void> {
  const { settings, meter, log, stack, onReload, isProven } = context
  const limits = {
    workers: workersFrom(settings),
    connectionsMax: settings['dns.tcpConnectionsMax'],
    idleTimeoutMs: settings['dns.tcpIdleMs'],
  }
  const encrypted = [
    { port: settings['dns.tlsPort'], serve: serveTls },
    { port: settings['dns.httpsPort'], serve: serveDoh },
  ].filter(({ port }) => port !== 0)
  const files = encrypted.length === 0 ? undefined : certificateFiles(context)
  const withCertificate = new Set<TlsListener>()

  const open = async (address: string): Promise<AsyncDisposable> => {
    const listeners = new AsyncDisposableStack()
    const options = { address, respond, meter, log, ...limits, ...(onHandshake && { onHandshake }) }
    try {
      const { port } = listeners.adopt(await serveUdp({ ...options, port: settings['dns.port'] }), closing)
      listeners.adopt(await serveTcp({ ...options, ...(transfer && { transfer }), port }), closing)
      const certificate = files && ((await readAtStart(readUsable(files), isProven)) ?? noCertificate)
      for (const { port, serve } of certificate ? encrypted : []) {
        const listener = listeners.adopt(
          await serve({ ...options, port, certificate: certificate! }),
          closing,
        )
        withCertificate.add(listener)
        listeners.defer(() => void withCertificate.delete(listener))
      }
      return listeners
    } catch (error) {
      await listeners.disposeAsync()
      throw error
    }
  }
  stack.use(await listenOnAll(listenAddresses(settings), open, log))
  if (files === undefined) return
  const followed = stack.use(await followCertificate(() => pathsOf(settings), withCertificate, log))
  onReload(() => followed.renew())
}

async function readUsable(files: CertificateFiles): Promise<Certificate> {
  const certificate = await readCertificate(files)
  requireUsable(certificate)
  return certificate
}

/** Few edges need an HTTP server in their DNS thread. */
const serveDoh: typeof serveTls = async options => (await import('./doh-server.ts')).serveDoh(options)

const closing = (listener: Listener): Promise<void> => listener.close()

function certificateFiles({ settings }: TransportContext): CertificateFiles {
  for (const setting of ['dns.certificateFile', 'dns.keyFile'] as const) {
    if (settings[setting] !== '') continue
    throw new Fault('config/invalid', `${setting} is empty, but dns.tlsPort or dns.httpsPort is set`, {
      hint: 'Set dns.certificateFile and dns.keyFile to PEM files, or both ports to 0.',
    })
  }
  return pathsOf(settings)
}

function pathsOf(settings: Settings): CertificateFiles {
  return { chainFile: settings['dns.certificateFile'], keyFile: settings['dns.keyFile'] }
}
