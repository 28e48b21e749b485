// Waits for the receipt of a transaction, for as long as it takes.
//
// An endpoint may forget a transaction that waits, so it is sent again from time to time; it stays the same
// transaction. Somebody with the same key can replace it: then the account's nonce passes it by, and no node knows it
// any more (replaced-transaction.ts).

import { Fault, isFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { poll } from '../../../base/io/poll.ts'
import { parseData, parseQuantity } from '../../sync/parse-answers.ts'
import type { Rpc } from '../json-rpc.ts'
import type { Call, Reader } from './contract-reader.ts'
import { type Replacement, replacementOf } from './replaced-transaction.ts'
import type { SentTransaction } from './sent-transactions.ts'

export interface Receipt {
  readonly transaction: string
  readonly blockNumber: number
  readonly blockHash: string
  readonly gasUsed: number
  /** Address of the contract that a deployment created. */
  readonly contract: string | undefined
}

export interface Result {
  readonly receipt: Receipt
  /** Gas cost; undefined if the endpoint does not return the price. */
  readonly costWei: bigint | undefined
  readonly succeeded: boolean
}

export interface WaitOptions {
  readonly rpc: Rpc
  /** Measured from sending. */
  readonly receiptDeadlineMs: number
  /** Initial polling interval, which grows to a second. */
  readonly pollMs: number
  /** Interval for checking whether the transaction was dropped or replaced. */
  readonly checkMs: number
  /** Folder in which a later run finds the transaction. */
  readonly sentFolder?: string | undefined
}

/** Half an hour: Ethereum is sometimes too expensive for a while. */
export const waitDefaults = { receiptDeadlineMs: 1_800_000, pollMs: 25, checkMs: 4000 }

const pollMsMax = 1000
const blockMsMax = 20_000
const nodesAsked = 3
/** Checks in a row that must find the transaction replaced: nodes behind one URL differ for some seconds. */
const replacedChecks = 3

export function parseReceipt(value: unknown, transaction: string): Result | undefined {
  if (value === null) return undefined
  const fields = (typeof value === 'object' ? value : {}) as Record<string, unknown>
  const contract = fields.contractAddress ?? undefined
  const gasUsed = parseQuantity(fields.gasUsed, 'gas')
  const price = fields.effectiveGasPrice
  return {
    succeeded: parseQuantity(fields.status, 'status') === 1,
    costWei: price === undefined ? undefined : BigInt(parseQuantity(price, 'gas price')) * BigInt(gasUsed),
    receipt: {
      transaction,
      blockNumber: parseQuantity(fields.blockNumber, 'block number'),
      blockHash: parseData(fields.blockHash, 'block hash', { bytes: 32 }),
      gasUsed,
      contract: contract === undefined ? undefined : parseData(contract, 'address', { bytes: 20 }),
    },
  }
}

/** Whether the account has used the nonce for something else. Sends the transaction again if not. */
async function isReplaced({ rpc }: WaitOptions, sent: SentTransaction): Promise<boolean> {
  const [count, known] = await Promise.all([
    rpc.call('eth_getTransactionCount', [sent.from, 'latest']),
    rpc.call('eth_getTransactionByHash', [sent.hash]),
  ])
  if (known !== null) return false
  if (parseQuantity(count, 'nonce') > sent.nonce) return true
  await rpc.request('eth_sendRawTransaction', [sent.signed])
  return false
}

/**
 * Resolves when the nodes behind the endpoint know the block, so that the next request sees what the transaction
 * changed. Some may still not after this time: then the next request reports what it finds.
 */
async function awaitBlock({ rpc }: Pick<WaitOptions, 'rpc'>, block: number): Promise<void> {
  const height = async (): Promise<number> =>
    parseQuantity((await unlessAway(rpc.call('eth_blockNumber', []))) ?? '0x0', 'block number')
  await poll({ withinMs: blockMsMax, pauseMs: pollMsMax / 2 }, async () => {
    const heights = await Promise.all(Array.from({ length: nodesAsked }, height))
    return heights.every(known => known >= block)
  })
}

/**
 * The receipt of `call`, when the next request sees what it changed. Fault `chain/reverted` with the contract's reason
 * for a transaction that failed in its block.
 */
export async function succeededReceipt(
  { rpc, reader }: { readonly rpc: Rpc; readonly reader: Pick<Reader, 'read'> },
  call: Call,
  { receipt, succeeded }: Result,
): Promise<Receipt> {
  await awaitBlock({ rpc }, receipt.blockNumber)
  if (succeeded) return receipt
  // Another transaction came first. The same call returns the reason.
  await reader.read(call, receipt.blockNumber)
  throw new Fault('chain/reverted', `Transaction ${receipt.transaction} failed in its block.`)
}

/** Ignores Faults while the endpoint is down, because the transaction was already sent. */
async function unlessAway<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (isFault(error, 'chain/unreachable')) return undefined
    throw error
  }
}

/** The replacement if another transaction took its place. Fault `chain/unreachable` at the deadline. */
export async function waitForReceipt(
  options: WaitOptions,
  sent: SentTransaction,
): Promise<Result | Exclude<Replacement, { kind: 'same' }>> {
  const { rpc, receiptDeadlineMs, checkMs, sentFolder } = options
  const startedAt = realClock.now()
  let pauseMs = options.pollMs
  let checkedAt = startedAt
  let replaced = 0
  for (;;) {
    const answer = await unlessAway(rpc.call('eth_getTransactionReceipt', [sent.hash]))
    const found = answer === undefined ? undefined : parseReceipt(answer, sent.hash)
    if (found) return found
    if (replaced === replacedChecks) {
      const replacement = await unlessAway(replacementOf(rpc, sent))
      if (replacement?.kind === 'same') return waitForReceipt(options, { ...sent, hash: replacement.hash })
      if (replacement !== undefined) return replacement
      replaced = 0
    }
    const now = realClock.now()
    if (now - startedAt > receiptDeadlineMs) {
      const seconds = Math.round((now - startedAt) / 1000)
      throw new Fault('chain/unreachable', `Transaction ${sent.hash} was not mined in ${seconds} s.`, {
        hint: sentFolder
          ? 'It may still be. Run the same command again: it waits for the same transaction.'
          : 'It may still be. Look at the transaction before you run the same command again.',
      })
    }
    if (now - checkedAt >= checkMs) {
      checkedAt = now
      replaced = (await unlessAway(isReplaced(options, sent))) ? replaced + 1 : 0
    }
    await delay(pauseMs)
    pauseMs = Math.min(pauseMs * 1.3, pollMsMax)
  }
}
