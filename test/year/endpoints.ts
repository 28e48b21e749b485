// The program that serves the chain as the endpoints of endpoint-models.ts do. At `/`, the suite has no limits, and
// the methods of `controls`.

import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { quantity } from '../../registry-contract/io/log-reader.ts'
import {
  chainAddress,
  type EndpointModel,
  endpointsPort,
  type ModelName,
  models,
  nodePort,
} from './endpoint-models.ts'
import { blockS, OldChain, type Reply } from './old-chain.ts'

interface Call {
  readonly id: unknown
  readonly method: string
  readonly params: readonly unknown[]
}

const requestsPerSecond = 25
/** Blocks whose state a node without an archive has. */
const stateDepth = 128
const readsOfState = ['eth_call', 'eth_getProof', 'eth_getBalance', 'eth_getCode', 'eth_getStorageAt']

const chain = new OldChain(`http://${chainAddress}:${nodePort}`)
/** Times of the accepted requests, by path. */
const accepted = new Map<string, number[]>()
const answering = new Set<Promise<Reply>>()
let hasLimits = true
let jump: Promise<void> | undefined

const controls: Readonly<Record<string, (value: never) => unknown>> = {
  passDays: (days: number) => (jump = Promise.allSettled(answering).then(() => chain.passDays(days))),
  setLimits: (isOn: boolean) => (hasLimits = isOn),
  countRequests: (url: string) => accepted.get(new URL(url).pathname)?.length ?? 0,
}

const refusal = (message: string, code = -32602): Reply => ({ error: { code, message } })
const needsArchive = refusal('Archive requests require a personal token.')

function isAccepted(path: string): boolean {
  const times = accepted.get(path) ?? []
  accepted.set(path, times)
  if (performance.now() - (times.at(-requestsPerSecond) ?? Number.NEGATIVE_INFINITY) < 1000) return false
  times.push(performance.now())
  return true
}

async function answerWithin({ rangeMax, old }: EndpointModel, { method, params }: Call): Promise<Reply> {
  const block = readsOfState.includes(method) ? Number(params.at(-1)) : Number.NaN
  if (old !== undefined && block >= 0 && block < (await chain.height()) - stateDepth) return needsArchive
  const filter = params[0] as Readonly<Record<string, string>>
  if (method !== 'eth_getLogs' || 'blockHash' in filter) return chain.answer(method, params)
  const height = await chain.height()
  const numberOf = (tag = 'latest'): number =>
    tag === 'earliest' ? 0 : tag.startsWith('0x') ? Number(tag) : height
  const [from, to] = [numberOf(filter['fromBlock']), numberOf(filter['toBlock'])]
  if (to - from >= rangeMax) return refusal(`eth_getLogs is limited to a ${rangeMax} range`, -32614)
  const oldest = height - (old?.depth ?? height)
  if (from >= oldest) return chain.answer(method, params)
  if (old?.events === 'refused') return needsArchive
  return to < oldest ? { result: [] } : chain.answer(method, [{ ...filter, fromBlock: quantity(oldest) }])
}

async function answer(path: string, call: Call): Promise<Reply> {
  const { method, params } = call
  await jump
  if (path === '/' && method in controls)
    return { result: (await controls[method]!(params[0] as never)) ?? null }
  const isFree = path === '/' || !hasLimits
  if (!isFree && !isAccepted(path)) return refusal('Too many requests.', 429)
  const reply = isFree
    ? chain.answer(method, params)
    : answerWithin(models[path.split('/')[1] as ModelName], call)
  answering.add(reply)
  return reply.finally(() => answering.delete(reply))
}

// Anvil's own timer could mine a block in the middle of a jump. The node may not have started yet.
const mine: Call = { id: 0, method: 'evm_mine', params: [] }
setInterval(() => answer('/', mine).catch(() => {}), 1000 * blockS)

createServer(async (request, response) => {
  try {
    const call = (await json(request)) as Call
    const reply = await answer(request.url!, call)
    response.writeHead(reply.error?.code === 429 ? 429 : 200)
    response.end(JSON.stringify({ ...reply, jsonrpc: '2.0', id: call.id }))
  } catch (error) {
    response.writeHead(502).end(`${error}`)
  }
}).listen(endpointsPort, chainAddress)
