// The built-in chain as commands reach it: through any edge of the network, whose signature it checks.
//
// Each answer lists the present edges, so a client follows the network while its servers are replaced. It stays with
// the edge that answered, which has every block that it confirmed to this client.

import { randomUUID } from 'node:crypto'
import { chainApi } from '../../../base/api/chain.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { retry } from '../../../base/io/poll.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Rpc, RpcAnswer } from '../../io/rpc-endpoint.ts'
import type { ChainPeer } from '../blocks.ts'
import { distinctPeers, edgeUrls, parseEdgeUrls } from '../edge-urls.ts'
import { isTextSigned, rpcText } from '../signatures.ts'

/** Delay before an unanswered read is also sent to the next edge. */
const hedgeMs = 1000
const readMs = 10_000
/** Send timeout. An edge answers only when a second edge has the transaction, or that wait times out (replica.ts). */
const sendMs = 50_000
/** How long a transaction waits for the edges to replace their sequencer. */
export const failoverWaitMs = 90_000
const waitText = 'The sequencer is being replaced, which can take a minute. The change waits for that.'
/** A client gets a quarter of an edge's time, so one slow request of a busy edge can cost it many seconds. */
const awaitLimit = { pauseMs: 250, attemptsMax: 120 }

export interface EdgeAnswer {
  readonly answer: RpcAnswer
  readonly edges: readonly ChainPeer[]
}

/** Sends one request to one edge. Throws the Fault that it sent, net/unreachable, or edge/failed. */
export async function askEdge(
  edge: ChainPeer,
  method: string,
  params: readonly unknown[],
  limits: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<EdgeAnswer> {
  const body = { id: randomUUID(), method, params }
  const { result = null, error, edges, signature } = await callEdge(edge, chainApi.rpc, { body, ...limits })
  const answer = error === undefined ? { result } : { refusal: error }
  if (isTextSigned(edge.peerKey, 'rpc', rpcText(body, answer, edges), signature))
    return { answer, edges: parseEdgeUrls(edges) }
  throw new Fault('edge/failed', `${edge.address} does not have the expected key`)
}

/** An edge refuses a request above its limit before it reads it, so a transaction can be repeated too. */
export async function askPatiently(...request: Parameters<typeof askEdge>): Promise<EdgeAnswer> {
  const { signal } = request[3]
  const mayPass = (error: unknown): boolean => isFault(error, 'net/limited') && !signal.aborted
  return retry(awaitLimit, () => askEdge(...request), mayPass)
}

/** Returns the result of an answer. Throws Fault chain/unreachable for a refusal. */
export function resultOf(answer: RpcAnswer, method: string): unknown {
  if ('result' in answer) return answer.result
  const reason = printableText(answer.refusal.message.slice(0, 200))
  throw new Fault('chain/unreachable', `The built-in chain refused ${method}: ${reason}.`)
}

export class EdgeRpc implements Rpc {
  readonly host = 'the built-in chain'
  readonly #closed = new AbortController()
  readonly #onWarning: ((text: string) => void) | undefined
  #edges: readonly ChainPeer[]

  /** Throws Fault input/invalid. */
  constructor(urls: string, onWarning?: (text: string) => void) {
    this.#onWarning = onWarning
    this.#edges = parseEdgeUrls(urls)
  }

  get url(): string {
    return edgeUrls(this.#edges)
  }

  /** A transaction that is sent twice takes effect once. */
  request(method: string, params: readonly unknown[]): Promise<RpcAnswer> {
    // The error of a later attempt may say that nothing was changed.
    let unconfirmed: Fault | undefined
    let attempts = 0
    const mayPass = (error: unknown): boolean => {
      if (!isFault(error) || error.details?.['isFailover'] !== true) return false
      if (error.details['mayTakeEffect'] === true) unconfirmed = error
      // A planned handover is over by the second attempt.
      if (++attempts === 2) this.#onWarning?.(waitText)
      return !this.#closed.signal.aborted
    }
    const rules = { withinMs: failoverWaitMs, pauseMs: 250 }
    return retry(rules, () => this.#request(method, params), mayPass).catch(error => {
      throw isFault(error) ? (unconfirmed ?? error) : error
    })
  }

  #request(method: string, params: readonly unknown[]): Promise<RpcAnswer> {
    const isSend = method === 'eth_sendRawTransaction'
    const done = new AbortController()
    const limits = {
      timeoutMs: isSend ? sendMs : readMs,
      signal: AbortSignal.any([done.signal, this.#closed.signal]),
    }
    const { promise, resolve, reject } = Promise.withResolvers<RpcAnswer>()
    const failures: string[] = []
    let candidates = this.#edges
    let started = 0
    let running = 0
    const askNext = async (): Promise<void> => {
      const edge = candidates[started]
      if (edge === undefined || done.signal.aborted) return
      started++
      running++
      const hedge = isSend ? undefined : setTimeout(askNext, hedgeMs)
      try {
        const { answer, edges } = await askPatiently(edge, method, params, limits)
        if (edges.some(({ peerKey }) => peerKey === edge.peerKey)) {
          if (!done.signal.aborted) this.#edges = distinctPeers([edge, ...edges])
          return resolve(answer)
        }
        // The edge is new or was removed. It can still say where the others are.
        candidates = distinctPeers([...candidates, ...edges])
        failures.push(`${edge.address} is not registered`)
      } catch (error) {
        const isFinal = isFault(error, 'access/denied') || (isSend && isFault(error, 'chain/unreachable'))
        if (isFinal || !isFault(error)) return reject(error)
        failures.push(error.message.replace(/^http:\/\/([\d.]+)\S*:/, '$1:'))
      } finally {
        running--
        clearTimeout(hedge)
      }
      if (running === 0 && started === candidates.length) reject(unanswered(failures))
      else void askNext()
    }
    void askNext()
    return promise.finally(() => done.abort())
  }

  async call(method: string, params: readonly unknown[]): Promise<unknown> {
    return resultOf(await this.request(method, params), method)
  }

  async close(): Promise<void> {
    this.#closed.abort()
  }
}

function unanswered(failures: readonly string[]): Fault {
  return new Fault(
    'chain/unreachable',
    `No edge of the network gives a usable answer (${failures.slice(0, 3).join('; ')}).`,
    {
      meaning: 'The edges keep the names of a private network.',
      hint:
        'Check that they run, and that this machine reaches their port 443 or has HTTPS_PROXY set. ' +
        'If the network has other servers now, run `inxt network add DOMAIN`.',
    },
  )
}
