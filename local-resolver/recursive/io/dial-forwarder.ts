// Opens TCP and TLS connections to a forwarder, and says in words why one fails.

import { once } from 'node:events'
import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { connect as connectTls, type PeerCertificate } from 'node:tls'
import { type ForwarderServer, hostLabel } from '../parse-forwarders.ts'
import { silence, timeoutMs } from '../query-forwarders.ts'

/** `protocols` are offered by ALPN. Rejects with an error for `connectionFailure`. */
export type Dial = (protocols: readonly string[]) => Promise<Socket>

export function createDialer(
  { kind, address, port, host }: ForwarderServer,
  state: { hasWrongDates: boolean },
): Dial {
  /** Saves the check of the certificate when an idle connection is opened again. */
  let session: Buffer | undefined
  return async protocols => {
    const tls = { servername: isIP(host) === 0 ? host : '', ALPNProtocols: [...protocols], session }
    const socket =
      kind === 'tcp'
        ? connectTcp({ host: address, port })
        : connectTls({ host: address, port, ...tls }).on('session', ticket => (session = ticket))
    socket.setNoDelay().unref()
    socket.on('error', () => {})
    try {
      await once(socket, kind === 'tcp' ? 'connect' : 'secureConnect', {
        signal: AbortSignal.timeout(timeoutMs),
      })
      state.hasWrongDates = false
      return socket
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') state.hasWrongDates = true
      session = undefined
      socket.destroy()
      throw error
    }
  }
}

const clockQuestion = 'is the clock of this machine right?'
const unreachable = 'is unreachable from this network'
const failures: Readonly<Record<string, string>> = {
  ABORT_ERR: silence,
  ETIMEDOUT: silence,
  ECONNREFUSED: 'refuses the connection',
  EADDRNOTAVAIL: unreachable,
  EAFNOSUPPORT: unreachable,
  EHOSTUNREACH: unreachable,
  ENETUNREACH: unreachable,
  CERT_HAS_EXPIRED: `has an expired certificate: ${clockQuestion}`,
  CERT_NOT_YET_VALID: `has a certificate that is not valid yet: ${clockQuestion}`,
  ERR_SSL_WRONG_VERSION_NUMBER: 'does not speak TLS at this port',
}

/** Returns a predicate such as "refuses the connection". The message of the error may contain a key. */
export function connectionFailure(error: unknown): string {
  const {
    code: anyCode,
    host = '',
    cert,
  } = error as { code?: unknown; host?: string; cert?: PeerCertificate }
  const code = typeof anyCode === 'string' ? anyCode : ''
  if (Object.hasOwn(failures, code)) return failures[code]!
  if (cert !== undefined) return `has a certificate for ${namesIn(cert)}, not for ${hostLabel(host)}`
  if (/SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)/.test(code))
    return 'has a certificate of an unknown authority'
  if (/CERT|SSL|TLS/.test(code)) return `fails the TLS handshake (${code})`
  if (code.startsWith('HPE_')) return 'does not speak HTTP at this port'
  return `closes the connection without an answer${code && ` (${code})`}`
}

function namesIn({ subjectaltname = '', subject }: PeerCertificate): string {
  const hosts = Array.from(subjectaltname.matchAll(/DNS:([^,]+)/g), ([, name]) => name!)
  const names = hosts.length > 0 ? hosts : [`${subject?.CN ?? ''}`]
  const shown = names.filter(name => /^[\w*.-]{1,80}$/.test(name)).slice(0, 2)
  return shown.join(' and ') || 'another name'
}
