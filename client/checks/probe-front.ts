// Checks what can go wrong between a visitor and a working edge: a proxy's own answers for pages, and certificates.

import { randomInt } from 'node:crypto'
import { probeField } from '../../base/api/edge.ts'
import {
  type CertificateState,
  isDeferred,
  type ProbeClient,
  type ProbeResponse,
  type Reply,
} from './probe-client.ts'

/** `stored` is the response to an earlier probe, and `guarded` a proxy's refusal of unauthenticated clients. */
type PageState = 'current' | 'stale' | 'failing' | 'stored' | 'guarded'

/** A cache has an entry for each value: that of browsers over HTTPS, that over HTTP, and none for programs. */
const codings = ['gzip, deflate, br, zstd', 'gzip, deflate', undefined]
const ranks: Record<CertificateState, number> = { invalid: 0, unknown: 1, untrusted: 1, valid: 2 }

/** The edge's own routes send none of these fields, and one entry in Via. */
export function isProxied({ headers }: ProbeResponse): boolean {
  return ['server', 'age', 'x-cache'].some(name => name in headers) || headers.via?.includes(',') !== false
}

/** Requests the start page, which a proxy must pass on to the edge or answer with the version `sequence`. */
export async function probeStartPage(
  client: ProbeClient,
  host: string,
  sequence: number,
  isThorough: boolean,
): Promise<PageState> {
  const stateAt = async (way: 'get' | 'getSecurely', name: string, coding?: string): Promise<PageState> => {
    const number = `${randomInt(2 ** 40)}`
    const headers = {
      [probeField]: number,
      'user-agent': 'inxt-probe',
      ...(coding && { 'accept-encoding': coding }),
    }
    return stateOf(await client[way](name, '/', { method: 'HEAD', headers }), number, sequence)
  }
  for (const way of isThorough && client.hasTlsFront
    ? (['get', 'getSecurely'] as const)
    : (['get'] as const)) {
    // A cache that stores everything would give visitors the response to a probe, so it is tried without a site first.
    for (let i = 0; i < 2; i++) if ((await stateAt(way, client.neutralHost)) === 'stored') return 'stored'
    const asked = isThorough ? codings : codings.slice(0, 1)
    const states = await Promise.all(asked.map(coding => stateAt(way, host, coding)))
    const fault = states.find(state => state !== 'current')
    if (fault !== undefined) return fault
  }
  return 'current'
}

function stateOf(reply: Reply | undefined, number: string, sequence: number): PageState {
  if (typeof reply === 'string') return 'failing'
  if (reply === undefined || isDeferred(reply)) return 'current'
  const { headers } = reply
  if (probeField in headers) return headers[probeField] === number ? 'current' : 'stored'
  if (!('x-inxt-edge' in headers) && [401, 403].includes(reply.status)) return 'guarded'
  // A proxy may replace the bodies and fields of errors.
  if (!('x-inxt-edge' in headers)) return reply.status === 412 ? 'current' : 'failing'
  // Responses of functions and origins carry no version, and their errors are not the edge's fault.
  const served = /;sequence=(\d+)$/.exec(`${headers['x-inxt-site']}`)?.[1]
  return Number(served ?? sequence) < sequence ? 'stale' : 'current'
}

/** A defect that the prober's own edge has too belongs to the site or the network, such as an authority for tests. */
export async function hasWorseCertificate(
  client: ProbeClient,
  own: ProbeClient,
  host?: string,
): Promise<boolean> {
  const found = await client.certificate(host)
  if (found === 'valid' || found === 'unknown') return false
  await own.tlsPort()
  if (!own.hasTlsFront) return ranks[found] < ranks[await own.certificate()]
  return host !== undefined && ranks[found] < ranks[await own.certificate(host)]
}
