// Requests to a beacon node: the light client part of the Beacon API over HTTP, each with a deadline and a size limit.
// The URL may contain a key, so messages show the host only.

import { Agent, request } from 'undici'
import { Fault } from '../../base/fault.ts'
import { hostWithoutKey } from '../../base/text/endpoint-url.ts'
import type { BeaconEndpoint } from '../beacon/follow-finality.ts'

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
  const [url, page] = [new URL(base), new URL(`${pages}${path}`, base)]
  url.pathname = url.pathname.replace(/\/+$/, '') + page.pathname
  url.search = [url.search.slice(1), page.search.slice(1)].filter(Boolean).join('&')
  return url
}

async function readBounded(body: AsyncIterable<Uint8Array>, host: string, bytesMax: number): Promise<string> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of body) {
    length += part.length
    if (length > bytesMax)
      throw new Fault('bytes/too-large', `${host} answered with more than ${bytesMax} bytes.`)
    parts.push(part)
  }
  return Buffer.concat(parts).toString('utf8')
}

/** Faults of its methods: `chain/unreachable` (no answer, or not JSON with status 200), `bytes/too-large`. */
export function createBeaconEndpoint(options: BeaconOptions): BeaconEndpoint & { close(): Promise<void> } {
  const { url, timeoutMs, bytesMax } = { ...defaults, ...options }
  const host = hostWithoutKey(url)
  const agent = new Agent({ connections: 2, connect: { timeout: timeoutMs } })

  const exchange = async (path: string): Promise<{ status: number; text: string }> => {
    const response = await request(urlOf(url, path), {
      headers: { accept: 'application/json' },
      dispatcher: agent,
      signal: AbortSignal.timeout(timeoutMs),
    })
    return { status: response.statusCode, text: await readBounded(response.body, host, bytesMax) }
  }

  const get = async (path: string): Promise<unknown> => {
    const { status, text } = await exchange(path).catch(cause => {
      if (cause instanceof Fault) throw cause
      throw new Fault('chain/unreachable', `The beacon node ${host} does not answer.`, { cause })
    })
    try {
      if (status === 200) return JSON.parse(text) as unknown
    } catch {
      // reported below, like every other invalid response
    }
    throw new Fault('chain/unreachable', `${host} answered ${path} with status ${status}, not with JSON.`)
  }

  return {
    host,
    bootstrap: root => get(`/bootstrap/${root}`),
    updates: (period, count) => get(`/updates?start_period=${period}&count=${count}`),
    finality: () => get('/finality_update'),
    close: () => agent.destroy(),
  }
}
