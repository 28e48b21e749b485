// Answers what clients read from the built-in chain. Unauthenticated clients see only a small part,
// and a caller with named sites only these (limited-reads.ts).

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
import { proveName } from '../../registry-contract/io/request-proof.ts'
import type { Rpc, RpcAnswer } from '../../registry-contract/io/rpc-endpoint.ts'
import { createQuorumHeaders } from '../../registry-contract/sync/header-sources.ts'
import type { Caller, KeyCheck } from '../access/key-check.ts'
import { LimitedReads } from './limited-reads.ts'
import type { SignersOf } from './visible-events.ts'

export interface ReadParts {
  readonly chain: Rpc
  readonly addresses: Addresses
  readonly keys: KeyCheck
  readonly noteSignersOf: SignersOf
  /** Resolves when the keys know the newest block. */
  readonly untilFollowed: () => Promise<void>
  /** Runs work on the ledger within the caller's share. */
  readonly inTurn: (work: () => Promise<RpcAnswer>) => Promise<RpcAnswer>
}

/** Faults: access/denied, input/invalid, net/*. */
export async function answerRead(parts: ReadParts, request: RpcRequest, caller: Caller): Promise<RpcAnswer> {
  const { chain, addresses, keys, inTurn } = parts
  const { method, params } = request
  const read = (): Promise<RpcAnswer> => inTurn(() => chain.request(method, params))
  if (method === accessMethod) return { result: await accessOf(keys, caller) }
  if (method === nameMethod) return keys.isOn() ? inTurn(() => readName(parts, params)) : { result: null }
  if (method === 'eth_getBlockByNumber' && params[1] !== true && (await keys.isUnauthenticated(caller)))
    return withoutTransactions(await read())
  if (isPublicRead(request, addresses)) return read()
  await keys.require(caller)
  if ((await keys.viewOf(caller)) === undefined) return read()
  // The caller may have registered a name or claimed a domain a moment ago.
  await parts.untilFollowed()
  const view = await keys.viewOf(caller)
  if (view === undefined) return read()
  const inShare: Rpc['request'] = (...asked) => inTurn(() => chain.request(...asked))
  return new LimitedReads({ ...parts, request: inShare }, view).answer(request)
}

function withoutTransactions(answer: RpcAnswer): RpcAnswer {
  return 'result' in answer && answer.result ? { result: { ...answer.result, transactions: [] } } : answer
}

async function accessOf(keys: KeyCheck, caller: Caller): Promise<ReadAccess> {
  if (!keys.isOn()) return 'public'
  return (await keys.isUnauthenticated(caller)) ? 'denied' : 'granted'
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
