// Opens connections to an origin: to permitted addresses only, and with the TLS settings of its owner.

import { isIP, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { buildConnector } from 'undici'
import { type Guard, literalOf, lookupBy, NotPublic } from '../../../base/io/public-address.ts'
import type { OriginFailure } from '../../proxy/origin-messages.ts'
import type { ConnectionSettings } from '../../proxy/origin-server.ts'

export interface ConnectorOptions extends ConnectionSettings {
  readonly connectMs: number
  /** Restricts the addresses of the origin. If absent, any address that the machine resolves is allowed. */
  readonly guard?: Guard
  /** A Unix socket where the origin listens, whatever its URL says. */
  readonly socketPath?: string
  /** Opens each connection, whatever the URL says. */
  readonly connect?: () => Promise<Duplex>
}

export type Connector = buildConnector.connector

export async function createConnector(
  options: ConnectorOptions,
  protocol: 'http/1.1' | 'h2',
): Promise<Connector> {
  const { connectMs, guard, ca, tlsName, clientCertificate, socketPath, connect } = options
  const { default: build } = await import('undici/lib/core/connect.js')
  const common = {
    timeout: connectMs,
    allowH2: protocol === 'h2',
    preferH2: true,
    ...(guard && { lookup: lookupBy(guard) }),
    ...(ca !== undefined && { ca }),
    ...(socketPath !== undefined && { socketPath }),
  }
  // The connector keeps TLS sessions, which belong to one client certificate.
  let current: { readonly pem: string | undefined; readonly open: Connector } | undefined
  const open: Connector = (to, done) => {
    const pem = clientCertificate?.()
    if (current === undefined || current.pem !== pem)
      current = { pem, open: build({ ...common, ...(pem !== undefined && { cert: pem, key: pem }) }) }
    // An address is never sent as the server name (RFC 6066 §3).
    const isAddress = tlsName !== undefined && isIP(tlsName) !== 0
    current.open(tlsName === undefined ? to : { ...to, servername: isAddress ? '' : tlsName }, done)
  }
  return (to, done) => {
    const fail = (error: Error): void => queueMicrotask(() => done(error, null))
    const literal = guard && literalOf(to.hostname)
    // For an IP address, the look-up function is not called.
    if (literal !== undefined && !guard!.permits(literal)) return fail(new NotPublic())
    if (connect !== undefined) return void connect().then(socket => done(null, socket as Socket), fail)
    try {
      open(to, done)
    } catch (cause) {
      fail(new Error('the client certificate is not a key with its certificate in PEM format', { cause }))
    }
  }
}

export function failureOf(error: Error & { code?: string }, connected: boolean): OriginFailure {
  const what = error.message.toLowerCase().replace(/\.$/, '')
  if (error.code === 'UND_ERR_HEADERS_TIMEOUT') return { failure: 'silent', what: 'no response in time' }
  if (error instanceof NotPublic) return { failure: 'refused', what }
  if (!connected) return { failure: 'down', what }
  const malformed = error.name === 'HTTPParserError' || error.code === 'UND_ERR_HEADERS_OVERFLOW'
  return { failure: malformed ? 'malformed' : 'broken', what }
}
