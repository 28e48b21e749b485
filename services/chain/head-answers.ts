// An edge asks its ledger for the newest block and the team every second. Only a block changes these answers.

import type { RpcAnswer } from '../../registry-contract/io/json-rpc.ts'
import { teamMethod } from '../../registry-contract/io/read-team.ts'

type Request = (method: string, params: readonly unknown[]) => Promise<RpcAnswer>

/** Keeps the last result of each of these two requests, while `head` returns the same text. */
export function keepHeadAnswers(request: Request, head: () => string): Request {
  const kept = new Map<string, { readonly key: string; readonly answer: RpcAnswer }>()
  return async (method, params) => {
    const isOfHead = method === teamMethod || (method === 'eth_getBlockByNumber' && params[0] === 'latest')
    if (!isOfHead) return request(method, params)
    const keyOf = (): string => JSON.stringify([head(), params])
    const key = keyOf()
    const last = kept.get(method)
    if (last?.key === key) return last.answer
    const answer = await request(method, params)
    if ('result' in answer && key === keyOf()) kept.set(method, { key, answer })
    return answer
  }
}
