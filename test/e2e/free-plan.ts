// An Ethereum endpoint with the limits of a free plan, before a chain of the test: few requests a second for each
// client, narrow ranges of logs, and nodes of which some do not know the newest block yet.

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { createHttpClient } from '../../base/io/http-client.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'

/** A `frozen` endpoint answers, but has stopped following the chain. One `without events` lists none. */
export type EndpointState = 'working' | 'over quota' | 'silent' | 'frozen' | 'without events'

export interface FreePlan {
  readonly url: string
  /** Number of requests by method, and of refused ones. */
  readonly counts: ReadonlyMap<string, number>
  setState(state: EndpointState): Promise<void>
  close(): Promise<void>
}

interface Limits {
  readonly perSecond: number
  readonly rangeMax: number
}

interface Question {
  readonly id: number
  readonly method: string
  readonly params: readonly unknown[]
}

export async function startFreePlan(host: string, chainUrl: string, limits: Limits): Promise<FreePlan> {
  const counts = new Map<string, number>()
  const count = (name: string): number => {
    const next = (counts.get(name) ?? 0) + 1
    counts.set(name, next)
    return next
  }
  const chain = createHttpClient({ connectionsMax: 16 })
  const recent = new Map<string, { second: number; requests: number }>()
  const isTooFast = (client: string): boolean => {
    const second = Math.floor(performance.now() / 1000)
    const before = recent.get(client)
    const requests = before?.second === second ? before.requests + 1 : 1
    recent.set(client, { second, requests })
    return requests > limits.perSecond
  }
  /** Every tenth request for the logs of a block reaches a node that is behind. */
  const refusal = ({ method, params }: Question): string | undefined => {
    if (method !== 'eth_getLogs') return undefined
    const { fromBlock, toBlock, blockHash } = params[0] as Record<string, string>
    if (blockHash !== undefined) return count('logs of a block') % 10 === 0 ? 'unknown block' : undefined
    if (Number(toBlock) - Number(fromBlock) < limits.rangeMax) return undefined
    return `Under the Free tier plan, you can make eth_getLogs requests with up to a ${limits.rangeMax} block range.`
  }
  let state: EndpointState = 'working'
  const frozenTags = new Map<unknown, string>()
  const server = createServer(async (request, response) => {
    const question = (await json(request).catch(() => undefined)) as Question | undefined
    if (question === undefined || state === 'silent') return
    const { id, method } = question
    const answer = (status: number, body: object): void => {
      response.writeHead(status, { 'content-type': 'application/json' })
      response.end(JSON.stringify({ jsonrpc: '2.0', id, ...body }))
    }
    count(method)
    if (state === 'over quota')
      return answer(429, { error: { code: -32_005, message: 'daily request count exceeded' } })
    if (state === 'without events' && method === 'eth_getLogs') return answer(200, { result: [] })
    if (state === 'frozen') {
      const height = frozenTags.get('latest')
      if (method === 'eth_blockNumber') return answer(200, { result: height })
      if (method === 'eth_getBlockByNumber' && Number(question.params[0]) > Number(height))
        return answer(200, { result: null })
    }
    if (isTooFast(request.socket.remoteAddress ?? '')) {
      count('too fast')
      return answer(429, { error: { code: 429, message: 'exceeded its compute units per second capacity' } })
    }
    const message = refusal(question)
    if (message !== undefined) return answer(400, { error: { code: -32_600, message } })
    const headers = { 'content-type': 'application/json' }
    const body = JSON.stringify(
      { ...question, jsonrpc: '2.0' },
      (_, value) => (state === 'frozen' && frozenTags.get(value)) || value,
    )
    const found = await chain
      .request(chainUrl, { method: 'POST', headers, body, bytesMax: 1e8, totalMs: 30_000 })
      .catch(() => undefined)
    if (found?.body === undefined) return answer(502, { error: { code: -32_000, message: 'bad gateway' } })
    response.writeHead(200, headers)
    response.end(found.body)
  })
  await new Promise<void>(resolve => server.listen(0, host, resolve))
  return {
    url: `http://${host}:${(server.address() as AddressInfo).port}`,
    counts,
    async setState(next) {
      const rpc = createRpc({ url: chainUrl })
      for (const tag of ['latest', 'safe', 'finalized'])
        frozenTags.set(
          tag,
          ((await rpc.call('eth_getBlockByNumber', [tag, false])) as { number: string }).number,
        )
      await rpc.close()
      state = next
    },
    async close() {
      chain.close()
      server.closeAllConnections()
      await new Promise(resolve => server.close(resolve))
    },
  }
}
