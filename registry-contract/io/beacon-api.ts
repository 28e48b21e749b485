// Requests to a beacon node: the light client part of the Beacon API over HTTP, each with a deadline and a size limit.
// The URL may contain a key, so messages show the host only.

import { Fault } from '../../base/fault.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { hostWithoutKey } from '../../base/text/endpoint-url.ts'
import type { BeaconEndpoint } from '../beacon/follow-finality.ts'
import { requestFault } from './request-fault.ts'

export interface BeaconOptions {
  /** Path and query of the URL are kept, because providers put their key there. */
  readonly url: string
  readonly timeoutMs?: number
  readonly bytesMax?: number
}

/** 16 updates of about 60 KB are 1 MB. */
const defaults = { timeoutMs: 10_000, bytesMax: 4 * 1024 * 1024 }
const pages = '/eth/v1/beacon/light_client'

function urlOf(base: string, path: string): URL {
  const url = new URL(base)
  const page = new URL(`${pages}${path}`, base)
  url.pathname = url.pathname.replace(/\/+$/, '') + page.pathname
  url.search = [url.search.slice(1), page.search.slice(1)].filter(Boolean).join('&')
  return url
}

/** Faults of its methods: `chain/unreachable` (no answer, or not JSON with status 200), `bytes/too-large`. */
export function createBeaconEndpoint(options: BeaconOptions): BeaconEndpoint & { close(): Promise<void> } {
  const { url, timeoutMs, bytesMax } = { ...defaults, ...options }
  const host = hostWithoutKey(url)
  const client = createHttpClient({ connectionsMax: 2, idleConnectionMs: 4000 })
  const limits = { headers: { accept: 'application/json' }, bytesMax, totalMs: timeoutMs }

  const get = async (path: string): Promise<unknown> => {
    const { status, body } = await client.request(urlOf(url, path).href, limits).catch(cause => {
      throw requestFault(`The beacon node ${host}`, cause)
    })
    if (body === undefined)
      throw new Fault('bytes/too-large', `${host} answered with more than ${bytesMax} bytes.`)
    try {
      if (status === 200) return JSON.parse(`${body}`) as unknown
    } catch {
      // It is reported below, like every other invalid response.
    }
    throw new Fault('chain/unreachable', `${host} answered ${path} with status ${status}, not with JSON.`)
  }

  return {
    host,
    bootstrap: root => get(`/bootstrap/${root}`),
    updates: (period, count) => get(`/updates?start_period=${period}&count=${count}`),
    finality: () => get('/finality_update'),
    close: async () => client.close(),
  }
}
