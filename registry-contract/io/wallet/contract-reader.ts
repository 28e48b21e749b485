// Reads from a chain without a key: views of contracts, balances, the time of the newest block.

import { Fault, isFault } from '../../../base/fault.ts'
import { contentChangedCode } from '../../built-in/expected-content.ts'
import { decodeRevert, type Revert } from '../../deployment/revert-reason.ts'
import { parseData, parseQuantity } from '../../sync/parse-answers.ts'
import { quantity } from '../chain-endpoint.ts'
import type { Rpc, RpcRefusal } from '../json-rpc.ts'

export interface Call {
  /** Absent for a deployment. */
  readonly to?: string
  readonly data: string
  /** Wei to send, as a hexadecimal quantity. */
  readonly value?: string
}

/** Faults of every method: `chain/reverted` with the contract's reason, `chain/unreachable`. */
export interface Reader {
  /** In lower case. */
  readonly address: string
  readonly chainId: number
  /** Returns the result of a view, at the newest block or an older one. */
  read(call: Call, block?: number): Promise<string>
  /** Returns wei. */
  balance(): Promise<bigint>
  /** Returns the timestamp of the newest block in seconds since the epoch. Contracts use it as their clock. */
  now(): Promise<number>
}

export interface ReaderOptions {
  readonly rpc: Rpc
  readonly chainId: number
  /** Sender of calls; the zero address by default. */
  readonly address?: string
}

export const zeroAddress = `0x${'00'.repeat(20)}`

/** Converts a refusal to a Fault. Endpoints return the revert data in different fields. */
export function faultOf(refusal: RpcRefusal, host: string, from: string): Fault {
  if (/insufficient (funds|balance)/i.test(refusal.message) && refusal.data === '0x') {
    const hint = `Send ETH to ${from} and run the same command again.`
    return new Fault('wallet/empty', `${from} has too little ETH for the gas.`, { hint })
  }
  if (refusal.code === contentChangedCode)
    return new Fault(
      'publish/conflict',
      'somebody else has changed the site first, so your change is not live',
    )
  const reverts = refusal.data !== '0x' || /revert/i.test(refusal.message)
  if (!reverts) return new Fault('chain/unreachable', `${host} refused the transaction: ${refusal.message}.`)
  const revert = decodeRevert(refusal.data)
  return new Fault('chain/reverted', `The contract rejected the call: ${revert.words}.`, { cause: revert })
}

/** The contract's reason, if the error is a revert. */
export function revertOf(error: unknown): Revert | undefined {
  return isFault(error, 'chain/reverted') ? (error.cause as Revert | undefined) : undefined
}

/** Returns the number of transactions of an account, which is the nonce of its next one. */
export async function nonceOf(
  rpc: Rpc,
  address: string,
  at: 'latest' | 'pending' = 'pending',
): Promise<number> {
  return parseQuantity(await rpc.call('eth_getTransactionCount', [address, at]), 'nonce')
}

export function createReader({ rpc, chainId, address = zeroAddress }: ReaderOptions): Reader {
  const from = address
  return {
    address: address.toLowerCase(),
    chainId,
    async read(call, block) {
      const at = block === undefined ? 'latest' : quantity(block)
      const answer = await rpc.request('eth_call', [{ ...call, from }, at])
      if ('refusal' in answer) throw faultOf(answer.refusal, rpc.host, from)
      return parseData(answer.result, 'return value', { bytesMax: 65_536 })
    },
    async balance() {
      // Not `parseQuantity`: 0.01 ETH in wei is above 2^53.
      const answer = await rpc.call('eth_getBalance', [from, 'latest'])
      if (typeof answer === 'string' && /^0x[0-9a-f]{1,64}$/i.test(answer)) return BigInt(answer)
      throw new Fault('chain/unreachable', `${rpc.host} answered with an invalid balance.`)
    },
    async now() {
      const block = (await rpc.call('eth_getBlockByNumber', ['latest', false])) as {
        timestamp?: unknown
      } | null
      return parseQuantity(block?.timestamp, 'time')
    },
  }
}
