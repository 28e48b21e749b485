// Requests to an Ethereum endpoint: JSON-RPC 2.0 over HTTP, one call in each request, with a deadline and a size limit.
//
// The endpoint is not trusted: its response is limited while it arrives, must be JSON-RPC with our id, and is returned
// as `unknown` for the caller to parse. URLs of endpoints often contain a key, so messages and logs show the host only.
// There are no batches: ethers waits 10 ms to fill one, and one slow call delays all others.
//
// Endpoints limit the rate of requests. A request that was rejected for that reason is sent again, later.

import { Fault, isFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { createHttpClient, DeadlineError, retryAfterMs } from '../../base/io/http-client.ts'
import { hostWithoutKey, withoutKeys } from '../../base/text/endpoint-url.ts'
import { isEdgeUrls } from '../built-in/edge-urls.ts'
import { EdgeRpc } from '../built-in/io/edge-rpc.ts'
import { limitOf } from './endpoint-limits.ts'
import { requestFault } from './request-fault.ts'
import { createRequestRate } from './request-rate.ts'
import type { Rpc, RpcAnswer, RpcRefusal } from './rpc-endpoint.ts'

export type { Rpc, RpcAnswer, RpcRefusal }

export interface RpcOptions {
  readonly url: string
  /** Timeout for a whole request, including connecting. */
  readonly timeoutMs?: number
  readonly bytesMax?: number
  /** Maximum wait for the endpoint's rate limit. */
  readonly rateWaitMsMax?: number
  /** Delays before each retry of an unanswered read. */
  readonly retryPausesMs?: readonly number[]
  readonly onRequest?: (method: string) => void
}

/**
 * The logs of one block are one response, whatever their size: 60 million gas at 8 gas for a byte of data are 7.5 MB,
 * twice that as hexadecimal text, and the same again for topics and JSON.
 */
const defaults = {
  timeoutMs: 5_000,
  bytesMax: 32 * 1024 * 1024,
  rateWaitMsMax: 30_000,
  retryPausesMs: [],
  onRequest: () => {},
}

function parseAnswer(text: string, id: number, hideKey: (text: string) => string): RpcAnswer | undefined {
  let answer: unknown
  try {
    answer = JSON.parse(text)
  } catch {
    return undefined
  }
  if (typeof answer !== 'object' || answer === null || (answer as { id?: unknown }).id !== id)
    return undefined
  const { result, error } = answer as { result?: unknown; error?: unknown }
  if (typeof error === 'object' && error !== null) {
    const { code, message, data } = error as Record<string, unknown>
    return {
      refusal: {
        code: typeof code === 'number' ? code : 0,
        message: printable(hideKey(String(message))),
        data: typeof data === 'string' ? data : '0x',
      },
    }
  }
  return result === undefined ? undefined : { result }
}

/** Errors of the HTTP client and of the endpoint may quote the URL, or only its key. */
function keyHider(url: string): (text: string) => string {
  const shown = new Set(withoutKeys(url).split(/[^\w-]+/))
  const keys = url.split(/[^\w-]+/).filter(word => word.length >= 8 && !shown.has(word))
  return text =>
    keys.reduce((rest, key) => rest.replaceAll(key, '...'), text.replaceAll(url, hostWithoutKey(url)))
}

/** Whether the endpoint was too slow, rather than down. */
export function isTimeout(error: unknown): boolean {
  if (!isFault(error, 'chain/unreachable')) return false
  return error.cause instanceof DeadlineError
}

/** The wallet finds out itself whether a transaction arrived. Other namespaces control a development chain. */
function isRead(method: string): boolean {
  return /^(eth|net|web3)_(?!send)/.test(method)
}

function printable(text: string): string {
  return text.slice(0, 200).replace(/[^\x20-\x7e]/g, '?')
}

export function createRpc(options: RpcOptions): Rpc {
  const { url, timeoutMs, bytesMax, rateWaitMsMax, retryPausesMs, onRequest } = { ...defaults, ...options }
  const host = hostWithoutKey(url)
  const hideKey = keyHider(url)
  // As many as the follower uses at a time.
  const client = createHttpClient({ connectionsMax: 8 })
  const headers = { 'content-type': 'application/json' }
  const rate = createRequestRate()
  const closed = new AbortController()
  let lastId = 0
  const send = async (method: string, params: readonly unknown[]): Promise<RpcAnswer | 'too-fast'> => {
    const id = ++lastId
    const body = JSON.stringify({ jsonrpc: '2.0', id, method, params })
    const question = { method: 'POST', headers, body, bytesMax, totalMs: timeoutMs } as const
    if (closed.signal.aborted) throw new Fault('chain/unreachable', `The connection to ${host} is closed.`)
    onRequest(method)
    const response = await client.request(url, question).catch(cause => {
      const Cause = cause instanceof DeadlineError ? DeadlineError : Error
      const withoutKey = new Cause(hideKey(cause instanceof Error ? cause.message : String(cause)))
      throw requestFault(`The Ethereum endpoint ${host}`, cause, withoutKey)
    })
    if (response.body === undefined) {
      throw new Fault('bytes/too-large', `The Ethereum endpoint answered with more than ${bytesMax} bytes.`)
    }
    const text = response.body.toString('utf8')
    // Some gateways refuse a wide range without JSON-RPC. The code is that of EIP-1474 for any limit.
    const isTooWide = method === 'eth_getLogs' && [400, 413].includes(response.status)
    const plainRefusal = () => ({
      code: -32005,
      message: printable(hideKey(`status ${response.status}: ${text}`)),
      data: '0x',
    })
    const answer = parseAnswer(text, id, hideKey) ?? (isTooWide ? { refusal: plainRefusal() } : undefined)
    if (response.status === 429 || (answer && 'refusal' in answer && limitOf(answer.refusal) === 'rate')) {
      rate.rejected(realClock.now(), retryAfterMs(response))
      return 'too-fast'
    }
    rate.accepted()
    if (answer) return answer
    const shown = `status ${response.status}, ${text.length} characters`
    throw new Fault('chain/unreachable', `${host} did not answer ${method} as JSON-RPC (${shown}).`)
  }
  const sendWithRetries: typeof send = async (method, params) => {
    let timeouts = 0
    for (const pauseMs of isRead(method) ? retryPausesMs : []) {
      try {
        return await send(method, params)
      } catch (error) {
        // An endpoint that hangs is asked twice.
        if (!isFault(error, 'chain/unreachable') || (isTimeout(error) && ++timeouts === 2)) throw error
        await delay(pauseMs, closed.signal)
      }
    }
    return send(method, params)
  }
  const request = async (method: string, params: readonly unknown[]): Promise<RpcAnswer> => {
    const endsAt = realClock.now() + rateWaitMsMax
    for (;;) {
      const now = realClock.now()
      if (now + rate.pauseMs(now) > endsAt) {
        const seconds = Math.ceil(rate.pauseMs(now) / 1000)
        throw new Fault('chain/unreachable', `${host} accepts no requests for another ${seconds} s.`, {
          hint: 'The limit of its plan is reached. Use another endpoint, or several.',
        })
      }
      const waitMs = rate.reserve(now)
      if (waitMs > 0) await delay(waitMs, closed.signal)
      const answer = await sendWithRetries(method, params)
      if (answer !== 'too-fast') return answer
    }
  }
  return {
    url,
    host,
    request,
    async call(method, params) {
      const answer = await request(method, params)
      if ('result' in answer) return answer.result
      throw new Fault('chain/unreachable', `${host} refused ${method}: ${answer.refusal.message}.`)
    },
    async close() {
      closed.abort()
      client.close()
    },
  }
}

/**
 * Returns one endpoint for each URL of a list with commas; a URL that is listed twice has one vote. The edges of a
 * private network are one endpoint together.
 */
export function createRpcs(urls: string, options: Omit<RpcOptions, 'url'> = {}): Rpc[] {
  if (isEdgeUrls(urls)) return [new EdgeRpc(urls)]
  const list = urls.split(',').map(url => url.trim())
  return [...new Set(list)].filter(url => url !== '').map(url => createRpc({ ...options, url }))
}
