// Answers what clients read from the built-in chain. A network that requires keys shows strangers only a small part,
// and keys for previews no members (preview-key-reads.ts).

import * as v from 'valibot'
import { hex, parse } from '../../base/schema.ts'
import {
  accessMethod,
  isPublicRead,
  nameMethod,
  type ReadAccess,
} from '../../registry-contract/built-in/public-methods.ts'
import type { RpcRequest } from '../../registry-contract/built-in/signatures.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { teamEventsIn, teamMethod } from '../../registry-contract/io/read-team.ts'
import { proveName } from '../../registry-contract/io/request-proof.ts'
import type { Rpc, RpcAnswer } from '../../registry-contract/io/rpc-endpoint.ts'
import { createQuorumHeaders } from '../../registry-contract/sync/header-sources.ts'
import { type Caller, type KeyCheck, notForPreviewKeys } from '../privacy/key-check.ts'
import { eventsForKeys, isWithoutMembers } from './preview-key-reads.ts'

export interface ReadParts {
  readonly chain: Rpc
  readonly addresses: Addresses
  readonly keys: KeyCheck
  /** Returns the signers of those notes of a site's versions which a key may see. */
  readonly noteSignersOf: (key: string, label: string) => readonly string[]
  /** Runs work on the ledger within the caller's share. */
  readonly inTurn: (work: () => Promise<RpcAnswer>) => Promise<RpcAnswer>
}

/** Faults: access/denied, input/invalid, net/*. */
export async function answerRead(parts: ReadParts, request: RpcRequest, caller: Caller): Promise<RpcAnswer> {
  const [{ chain, addresses, keys, inTurn }, { method, params }] = [parts, request]
  const read = (): Promise<RpcAnswer> => inTurn(() => chain.request(method, params))
  if (method === accessMethod) return { result: await accessOf(keys, caller) }
  if (method === nameMethod) return keys.isOn() ? inTurn(() => readName(parts, params)) : { result: null }
  const isHeader = params[1] !== true && ['eth_getBlockByNumber', 'eth_getBlockByHash'].includes(method)
  if (isHeader && method === 'eth_getBlockByNumber' && (await keys.isStranger(caller)))
    return withoutTransactions(await read())
  if (isPublicRead(request, addresses)) return read()
  await keys.require(caller)
  const previewKeys = await keys.onlyPreviewKeysOf(caller)
  if (previewKeys === undefined || isWithoutMembers(request, addresses)) return read()
  if (isHeader) return withoutTransactions(await read())
  if (method !== teamMethod) throw notForPreviewKeys()
  return inTurn(async () => {
    const team = teamEventsIn(await chain.request(teamMethod, ['latest']))!
    return { result: { ...team, events: eventsForKeys(team.events, previewKeys, parts.noteSignersOf) } }
  })
}

function withoutTransactions(answer: RpcAnswer): RpcAnswer {
  return 'result' in answer && answer.result ? { result: { ...answer.result, transactions: [] } } : answer
}

async function accessOf(keys: KeyCheck, caller: Caller): Promise<ReadAccess> {
  if (!keys.isOn()) return 'public'
  return (await keys.isStranger(caller)) ? 'denied' : 'granted'
}

async function readName({ chain, addresses }: ReadParts, params: unknown): Promise<RpcAnswer> {
  const [node] = parse(v.tuple([hex(32)]), params, 'input/invalid', 'the request')
  const { bytes } = await createQuorumHeaders({ endpoints: [chain], depth: 0 }).newest(
    Number.MAX_SAFE_INTEGER,
  )
  const { record } = await proveName(chain, bytes, {
    registry: addresses.contracts.NameRegistry.address,
    node,
  })
  return { result: record }
}
