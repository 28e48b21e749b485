// Receipts of edges (services/publish/api/publication-receipt.ts): requested at the end of a publication, and checked
// against the chain later.

import { verify } from 'node:crypto'
import * as v from 'valibot'
import { fromHex, utf8 } from '../../base/bytes.ts'
import { publicKeyFrom } from '../../base/ed25519.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { readJson } from '../../base/io/file.ts'
import { blockHash } from '../../registry-contract/io/name-history.ts'
import { type Receipt, receiptApi, receiptText } from '../../services/publish/api/publication-receipt.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'
import { openToRead } from '../network/open-to-read.ts'
import { knownHistory } from './version-history.ts'

export interface Receipts {
  readonly receipts: readonly Receipt[]
  /** Addresses of edges that signed no receipt: unreachable, late or refusing. */
  readonly withoutReceipt: readonly string[]
  /** Addresses of edges whose operators refuse the site. */
  readonly refusedBy: readonly string[]
}

const timeoutMs = { live: 3000, other: 1000 }

/** Throws no Fault. */
export async function askForReceipt(edge: NetworkEdge, name: string, root: string, waitMs = timeoutMs.live) {
  try {
    const receipt = await callEdge(edge, receiptApi.receipt, { params: { name }, timeoutMs: waitMs })
    return { edge, receipt: receipt.root === root && isSigned(receipt) ? receipt : undefined }
  } catch (error) {
    if (!isFault(error)) throw error
    return { edge, receipt: undefined, isRefused: error.code === 'content/denied' }
  }
}

/** Queries every edge whose `early` answer has no receipt, but waits only briefly for those that are not `live`. */
export async function collectReceipts(
  edges: readonly NetworkEdge[],
  name: string,
  root: string,
  live: readonly NetworkEdge[] = edges,
  early?: ReadonlyMap<NetworkEdge, ReturnType<typeof askForReceipt>>,
): Promise<Receipts> {
  const asked = edges.map(async edge => {
    if (!live.includes(edge)) return askForReceipt(edge, name, root, timeoutMs.other)
    const answer = await early?.get(edge)
    return answer?.receipt ? answer : askForReceipt(edge, name, root)
  })
  const answers = await Promise.all(asked)
  return {
    receipts: answers.flatMap(({ receipt }) => receipt ?? []),
    withoutReceipt: answers.flatMap(({ edge, receipt }) => (receipt === undefined ? [edge.address] : [])),
    refusedBy: answers.flatMap(({ edge, isRefused }) => (isRefused ? [edge.address] : [])),
  }
}

/** Whether the signature is by the key that the receipt names. Never throws. */
export function isSigned(receipt: Receipt): boolean {
  try {
    const key = publicKeyFrom(fromHex(receipt.peerKey)!)
    return verify(null, utf8(receiptText(receipt)), key, fromHex(receipt.signature)!)
  } catch {
    return false
  }
}

export interface CheckedReceipt {
  readonly receipt: Receipt
  /** Undefined if the receipt is valid. */
  readonly problem: string | undefined
}

const versionsMax = 10_000

/** Compares the receipts of a publication with the edges, blocks and versions on the chain. Faults: chain/*. */
export async function verifyReceipts({
  network,
  receipts,
}: {
  readonly network: Network
  readonly receipts: readonly Receipt[]
}): Promise<CheckedReceipt[]> {
  await using chain = await openToRead(network)
  const { rpc, addresses } = chain
  const keys = new Set((await listEdges(chain)).map(({ peerKey }) => peerKey))
  const histories = new Map<string, ReturnType<typeof knownHistory>>()
  const problemOf = async (receipt: Receipt): Promise<string | undefined> => {
    const { chainId, host, root, block, peerKey } = receipt
    if (!isSigned(receipt)) return 'the signature is not that of the edge'
    const end = `.${addresses.suffix}`
    if (chainId !== addresses.chainId || !host.endsWith(end)) return 'it is for another network'
    if (!keys.has(peerKey)) return 'no registered edge has this key'
    if ((await blockHash(rpc, block.number)) !== block.hash) return 'the chain has another block there'
    const label = host.slice(0, -end.length)
    if (!histories.has(label)) histories.set(label, knownHistory(chain, label, versionsMax))
    const { versions, isComplete } = await histories.get(label)!
    const version = versions.find(version => version.block <= block.number)
    if (version === undefined && !isComplete)
      return 'the endpoint lacks the history of the name at that block'
    return version?.cid === root ? undefined : 'the name pointed to another version at that block'
  }
  return await Promise.all(receipts.map(async receipt => ({ receipt, problem: await problemOf(receipt) })))
}

const receiptFile = v.object({
  version: v.literal(1),
  receipts: v.pipe(v.array(receiptApi.receipt.response), v.minLength(1)),
})

/** Reads a file of receipts that `inxt publish` wrote. Faults: config/unreadable, state/broken. */
export async function readReceipts(file: string): Promise<readonly Receipt[]> {
  const json = await readJson(file)
  if (json === undefined) throw new Fault('config/unreadable', `${file}: there is no such file`)
  if (v.is(receiptFile, json)) return json.receipts
  throw new Fault('state/broken', `${file} contains no receipts`, {
    hint: 'Specify a file that `inxt publish` wrote.',
  })
}
