// Reads from an endpoint how much gas a call takes, and what gas costs.

import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { selector } from '../../built-in/call-data.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { knownChain } from '../../deployment/known-chains.ts'
import { parseData, parseQuantity } from '../../sync/parse-answers.ts'
import type { Rpc } from '../json-rpc.ts'
import { type Call, faultOf } from './contract-reader.ts'

/** Wei per unit of gas. */
export interface GasPrice {
  /** Price in the next block. */
  readonly now: bigint
  /** Highest price that transactions offer. */
  readonly max: bigint
  /** Maximum extra fee of an OP chain, in wei per transaction byte. */
  readonly layer1PerByte?: bigint
}

export interface Fees {
  readonly base: number
  readonly maxFeePerGas: number
  readonly maxPriorityFeePerGas: number
  readonly blockGas: number
}

/** 2,000 gwei: above every fee that Ethereum has had for long. */
const feePerGasMax = 2_000 * 1e9
/** Cap that some nodes put on an estimate unless the request has a limit (EIP-7825). */
const usualGasMax = 2 ** 24

async function latestBlock(rpc: Rpc): Promise<{ baseFeePerGas?: unknown; gasLimit?: unknown }> {
  return (await rpc.call('eth_getBlockByNumber', ['latest', false])) ?? {}
}

/** Gas has no price on the built-in chain. */
export const builtInFees: Fees = { base: 0, maxFeePerGas: 0, maxPriorityFeePerGas: 0, blockGas: 30_000_000 }

/** Twice the base fee is enough for six full blocks, each of which raises it by an eighth. */
export async function readFees(rpc: Rpc): Promise<Fees> {
  const [block, tip] = await Promise.all([latestBlock(rpc), rpc.call('eth_maxPriorityFeePerGas', [])])
  const base = parseQuantity(block.baseFeePerGas, 'base fee')
  const maxPriorityFeePerGas = parseQuantity(tip, 'priority fee')
  const maxFeePerGas = 2 * base + maxPriorityFeePerGas
  if (maxFeePerGas > feePerGasMax) {
    const what = `${rpc.host} reports a fee of ${maxFeePerGas} wei per unit of gas, which cannot be right.`
    throw new Fault('chain/unreachable', what)
  }
  return { base, maxFeePerGas, maxPriorityFeePerGas, blockGas: parseQuantity(block.gasLimit, 'gas limit') }
}

/** The same on every OP chain. */
const gasPriceOracle = '0x420000000000000000000000000000000000000f'
const sampleBytes = 1000n

async function readLayer1PerByte(rpc: Pick<Rpc, 'call'>): Promise<bigint | undefined> {
  const data = selector('getL1FeeUpperBound(uint256)') + sampleBytes.toString(16).padStart(64, '0')
  const answer = await rpc.call('eth_call', [{ to: gasPriceOracle, data }, 'latest'])
  const fee = parseData(answer, 'fee for layer 1', { bytesMax: 32 })
  // A development node can have the id of an OP chain without its contracts.
  return fee === '0x' ? undefined : (BigInt(fee) + sampleBytes - 1n) / sampleBytes
}

/** Returns the most that an OP chain charges for a usual transaction, beside its gas. Throws `chain/unreachable`. */
export async function readLayer1Fee(rpc: Pick<Rpc, 'call'>, chainId: number): Promise<bigint> {
  return knownChain(chainId).hasLayer1Fee ? ((await readLayer1PerByte(rpc)) ?? 0n) * sampleBytes : 0n
}

/** Throws `chain/unreachable`. */
export async function readGasPrice(rpc: Rpc, chainId: number): Promise<GasPrice> {
  const [fees, layer1PerByte] = await Promise.all([
    readFees(rpc),
    knownChain(chainId).hasLayer1Fee ? readLayer1PerByte(rpc) : undefined,
  ])
  const price = { now: BigInt(fees.base + fees.maxPriorityFeePerGas), max: BigInt(fees.maxFeePerGas) }
  return layer1PerByte === undefined ? price : { ...price, layer1PerByte }
}

/** Estimates at the pending block, so that a transaction may depend on one that was just sent. */
export async function estimateGas(rpc: Rpc, from: string, call: Call): Promise<number> {
  const first = await rpc.request('eth_estimateGas', [{ ...call, from }, 'pending'])
  if ('result' in first) {
    const gas = parseQuantity(first.result, 'gas estimate')
    if (gas <= usualGasMax) return gas
  } else if (!/out of gas|gas required exceeds|gas limit/i.test(first.refusal.message)) {
    throw faultOf(first.refusal, rpc.host, from)
  }
  const { gasLimit } = await latestBlock(rpc)
  const estimate =
    'result' in first
      ? first
      : await rpc.request('eth_estimateGas', [{ ...call, from, gas: gasLimit }, 'pending'])
  if ('refusal' in estimate) throw faultOf(estimate.refusal, rpc.host, from)
  const gas = parseQuantity(estimate.result, 'gas estimate')
  if (gas <= parseQuantity(gasLimit, 'gas limit')) return gas
  throw new Fault('chain/unreachable', `${rpc.host} estimates ${gas} gas: more than a block holds.`)
}

/** Gas of `commit` when the usual gas of other calls was measured. */
export const usualCommitGas = 46_000

/** Returns the gas that a commitment to a name takes today. It fills one storage slot, and anybody may send it. */
export function estimateCommit(
  estimate: (call: Call) => Promise<number>,
  { contracts }: Addresses,
): Promise<number> {
  const data = selector('commit(bytes32)') + toHex(crypto.getRandomValues(new Uint8Array(32)))
  return estimate({ to: contracts.NameRegistrar.address, data })
}

/**
 * Guesses the gas of a call that cannot be estimated yet. A hard fork can change the price of storage several times
 * (EIP-8037), so the usual gas is scaled by the result of `estimateCommit`.
 */
export function guessGas(usualGas: number, commitGas: number): number {
  return Math.ceil(usualGas * Math.max(1, commitGas / usualCommitGas))
}
