// HTTP requests to gateways, routers and providers of IPFS.
//
// The user names gateways and routers, so they may have any address. Third parties choose the addresses of providers
// and the targets of redirects, so those must pass the guard for private addresses.

import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import {
  createHttpClient,
  type HttpClient,
  type HttpResponse,
  retryAfterMs,
} from '../../../base/io/http-client.ts'
import type { Guard } from '../../../base/io/public-address.ts'

export interface SourceRequest {
  readonly accept: string
  readonly bytesMax: number
  readonly signal: AbortSignal
  /** Receives the length of each part of the body. */
  readonly onProgress?: (bytes: number) => void
}

/** Redirects and waits for a rate limit count together. */
const repeatsMax = 4
const retryAfterMsMax = 10_000
/** How long to wait for other sources after the first answer. */
const graceMs = 1500

export class SourceRequests implements Disposable {
  private readonly open: HttpClient
  private readonly guarded: HttpClient
  private readonly namedOrigins: ReadonlySet<string | undefined>
  private readonly timeoutMs: number

  constructor(named: readonly string[], guard: Guard, timeoutMs: number) {
    const pool = { connectionsMax: 32, idleConnectionMs: 4000 }
    this.open = createHttpClient(pool)
    this.guarded = createHttpClient({ ...pool, guard })
    this.namedOrigins = new Set(named.map(url => URL.parse(url)?.origin))
    this.timeoutMs = timeoutMs
  }

  /** Faults: content/missing if the source lacks it, bytes/too-large, net/unreachable. */
  async get(url: string, request: SourceRequest): Promise<Buffer> {
    let target = URL.parse(url)
    for (let repeats = 0; target !== null && /^https?:$/.test(target.protocol); repeats++) {
      const response = await this.send(target, request)
      const { status, headers, body } = response
      if (status === 200 && body !== undefined) return body
      if (status === 200) throw new Fault('bytes/too-large', `it sends more than ${request.bytesMax} bytes`)
      if ([404, 410, 451].includes(status)) throw new Fault('content/missing', `it answers ${status}`)
      const isRedirect = status >= 300 && status < 400 && headers.location !== undefined
      const waitMs = retryAfterMs(response) ?? 1000
      // A source that asks for a longer pause is skipped.
      const mayWait = status === 429 && waitMs <= retryAfterMsMax
      if (repeats === repeatsMax || !(isRedirect || mayWait))
        throw new Fault('net/unreachable', `it answers ${status}`)
      if (isRedirect) target = URL.parse(headers.location!, target.href)
      else await delay(waitMs, request.signal)
    }
    throw new Fault('net/unreachable', 'its address is not an HTTP URL')
  }

  private async send(url: URL, request: SourceRequest): Promise<HttpResponse> {
    const { accept, bytesMax, signal, onProgress } = request
    const client = this.namedOrigins.has(url.origin) ? this.open : this.guarded
    const chunks: Buffer[] = []
    try {
      const response = await client.request(url.href, {
        headers: { accept, 'user-agent': 'inxt' },
        bytesMax,
        connectMs: this.timeoutMs,
        idleMs: this.timeoutMs,
        totalMs: 4 * this.timeoutMs,
        signal,
        onChunk(chunk) {
          chunks.push(chunk)
          onProgress?.(chunk.length)
        },
      })
      return { ...response, body: response.body && Buffer.concat(chunks) }
    } catch (cause) {
      const { message, code } = cause as NodeJS.ErrnoException
      throw new Fault('net/unreachable', message || (code ?? 'the request failed'), { cause })
    }
  }

  [Symbol.dispose](): void {
    this.open.close()
    this.guarded.close()
  }
}

/**
 * Asks all sources at once, and returns their answers. A silent source delays the result only briefly after the first
 * answer. `failures` receives a line for each source that failed.
 */
export async function askAll<T>(
  sources: readonly string[],
  ask: (source: string, signal: AbortSignal) => Promise<T>,
  failures: string[],
  signal: AbortSignal | undefined,
): Promise<T[]> {
  const done = new AbortController()
  const stop = signal === undefined ? done.signal : AbortSignal.any([signal, done.signal])
  const answers: T[] = []
  const askOne = async (source: string): Promise<void> => {
    try {
      if (answers.push(await ask(source, stop)) === 1) void delay(graceMs, stop).then(() => done.abort())
    } catch (error) {
      failures.push(failureOf(source, error))
    }
  }
  await Promise.all(sources.map(askOne))
  done.abort()
  signal?.throwIfAborted()
  return answers
}

/** Names only the host, because the URL of a gateway may contain an access key. */
export function failureOf(source: string, error: unknown): string {
  return `${URL.parse(source)?.host ?? 'an invalid URL'}: ${(error as Error).message}`
}

/** Other programs want these URLs with the path of the API, so users copy them that way. */
export function urlsOf(list: string): string[] {
  return list.split(',').flatMap(url => (url === '' ? [] : [url.replace(/(\/ipfs|\/routing\/v1)?\/*$/, '')]))
}
