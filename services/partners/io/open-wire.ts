// Connections to the edges of another team. That team chooses their addresses, so these must be public or permitted.

import { connect, type Socket } from 'node:net'
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls'
import { Fault } from '../../../base/fault.ts'
import { checkUserAgent } from '../../../base/health-checks/check-http.ts'
import { realClock } from '../../../base/io/clock.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { receivePage } from '../../../base/io/page-response.ts'
import { dialEdge, edgeOrigin } from '../../../base/io/pinned/dial.ts'
import { pageFailures } from '../../../base/pages/page-failure.ts'
import { headerOf, visitPage } from '../../../base/pages/visit-page.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import type { BaseHost } from '../../host.ts'
import { readEpochState } from '../epochs/epoch-file.ts'
import { epochField } from '../epochs/epochs.ts'
import type { PartnerWire } from '../partner-wire.ts'
import { partnerAddresses } from './partner-addresses.ts'

const dialMs = 4000
/** The first handshake for a host waits for its certificate, and a later visit finds it. */
const visitMs = 5000
/** More than any part that is requested, so that error pages fit. */
const pageBytesMax = 1024 * 1024

export function openWire(host: Pick<BaseHost, 'settings' | 'folder' | 'stack'>): PartnerWire {
  const { settings } = host
  const permits = partnerAddresses(host)
  const client = createHttpClient({ connectionsMax: 16, idleConnectionMs: 10_000 })
  host.stack.defer(() => client.close())
  const requirePermitted = (address: string): void => {
    if (permits(address)) return
    throw new Fault('net/unreachable', `${address} is a private address, or in the subnet of this server`, {
      meaning: 'Edges contact such addresses only if their settings permit it.',
      hint: 'Add it to origin.privateNetworks on every edge. An edge with a public address takes no private partner.',
    })
  }
  return {
    permits,
    async request(edge, { method, target, json, key, bytesMax, timeoutMs }) {
      requirePermitted(edge.address)
      const endpoint = { ...edge, ownKey: key?.privateKey, isFromOutside: true }
      const epoch = key && { [epochField]: `${(await readEpochState(host.folder)).team ?? 0}` }
      const { status, body } = await client
        .request(edgeOrigin(edge) + target, {
          method,
          headers: { ...epoch, ...(json !== undefined && { 'content-type': 'application/json' }) },
          ...(json !== undefined && { body: json }),
          // Without a last resort, there is no way back to plain HTTP.
          connect: () => dialEdge(endpoint, AbortSignal.timeout(dialMs)),
          pool: `${edge.peerKey} ${key?.peer}`,
          bytesMax,
          totalMs: timeoutMs,
        })
        .catch(cause => unreachable(edge.address, cause))
      if (body === undefined) return unreachable(edge.address, new Error('the response is too large'))
      return { status, body }
    },
    async visit(address, { host: name, path, range }) {
      requirePermitted(address)
      const { httpPort, httpsPort } = publicPorts(settings)
      // A local authority issues no certificates for domains.
      const isSecure = httpsPort !== 0 && settings['certificates.authority'] !== 'local'
      const port = isSecure ? httpsPort : httpPort
      const endpoint = { host: address, port }
      // The edge cannot know the root of a private authority.
      const rejectUnauthorized = settings['certificates.trustFile'] === ''
      const socket = isSecure
        ? connectTls({ ...endpoint, servername: name, rejectUnauthorized })
        : connect(endpoint)
      const timer = setTimeout(() => socket.destroy(new Error('the request timed out')), visitMs)
      try {
        await connected(socket, isSecure ? 'secureConnect' : 'connect')
        if (isSecure) requireCertificate(socket as TLSSocket, name)
        const authority = port === (isSecure ? 443 : 80) ? name : `${name}:${port}`
        const wanted = range && { range: `bytes=${range[0]}-${range[1]}` }
        const sent = { stream: socket, headers: { host: authority, 'user-agent': checkUserAgent, ...wanted } }
        const { failure, status, headers, body } = await visitPage(
          ({ signal }) =>
            receivePage(receiver =>
              client.request(`http://${authority}${path}`, { ...sent, ...receiver, signal }),
            ),
          { host: name, path, isSecure },
          { bytesMax: pageBytesMax, totalMs: visitMs, after: realClock.after },
        )
        if (status === null || failure !== undefined)
          throw new Error(
            failure === 'server-error' ? `it answers with status ${status}` : `it ${pageFailures[failure!]}`,
          )
        const size = headerOf(headers, 'content-range')?.split('/')[1] ?? headers['content-length']
        const sizeBytes = size === undefined ? undefined : Number(size)
        return { status, sizeBytes, body }
      } catch (cause) {
        return unreachable(endpoint.host, cause as Error)
      } finally {
        clearTimeout(timer)
        socket.destroy()
      }
    },
  }
}

function connected(socket: Socket, event: string): Promise<void> {
  return new Promise((resolve, reject) => socket.on('error', reject).once(event, () => resolve()))
}

function requireCertificate(socket: TLSSocket, host: string): void {
  const certificate = socket.getPeerCertificate()
  const mismatch = checkServerIdentity(host, certificate)
  if (mismatch !== undefined) throw mismatch
  if (Date.parse(certificate.valid_to) < Date.now()) throw new Error('its certificate has expired')
}

function unreachable(address: string, cause: Error): never {
  throw new Fault('net/unreachable', `${address}: ${cause.message}`, { cause })
}
