// Sends transactions from one account: estimate, nonce, signature, receipt.
//
// ethers derives the key and signs. The rest is our own code, because the providers of ethers wait 10 ms to batch
// requests, lose the revert data of an estimate, and count a nonce for a transaction that was never sent, after which
// all later ones wait for ever (ethers issue 4811). Transactions are sent one after the other: each gets its nonce from
// the endpoint after its estimate succeeded. Receipts are awaited independently, so several transactions fit one block.
// Other processes may use the same key: if two use the same nonce, one of them signs again with the next nonce.
//
// An endpoint may report any fee. So a command sets a limit with the amount that it showed, and no transaction is
// signed that could cost more.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { parseQuantity } from '../../sync/parse-answers.ts'
import type { Rpc, RpcRefusal } from '../json-rpc.ts'
import { type Call, createReader, faultOf, type Reader } from './contract-reader.ts'
import { estimateGas, type Fees, type GasPrice, readFees, readGasPrice } from './fees.ts'
import { devnetAccount, type WalletKey } from './private-key.ts'
import {
  noSentTransactions,
  openSentTransactions,
  type SentTransaction,
  type SentTransactions,
} from './sent-transactions.ts'
import { type Receipt, succeededReceipt, waitDefaults, waitForReceipt } from './transaction-receipt.ts'

export type { GasPrice, Receipt, WalletKey }

export interface WalletOptions {
  readonly rpc: Rpc
  readonly chainId: number
  readonly key: WalletKey
  /** The time counts from sending. */
  readonly receiptDeadlineMs?: number
  readonly pollMs?: number
  /** `WaitOptions` explains it. */
  readonly checkMs?: number
  /** Transactions whose result is not known yet are kept here, so that a later run finds them. */
  readonly sentFolder?: string | undefined
  /** It is called if `send` waits for a transaction of an earlier run instead of sending another one. */
  readonly onEarlier?: ((earlier: SentTransaction) => void) | undefined
  /** It is called about every second while a transaction is not mined. */
  readonly onWait?: ((transaction: string, waitedMs: number) => void) | undefined
}

/** Structured data to sign (EIP-712). */
export interface TypedText {
  readonly domain: Readonly<Record<string, unknown>>
  readonly types: Readonly<Record<string, { name: string; type: string }[]>>
  readonly message: Readonly<Record<string, unknown>>
}

/** A later run recognises the transaction of an interrupted one by this. */
export interface Attempt {
  /**
   * Each attempt at the same thing has the same purpose. The default is the call itself, so a call whose signature or
   * date differs each time must give one.
   */
  readonly purpose?: string
  /**
   * The chain would accept the call twice, and money would be spent twice. By default this holds for a call with value.
   */
  readonly isPayment?: boolean
}

/** Faults of what it sends: `chain/reverted` with the contract's reason or `wallet/empty`, `chain/unreachable`. */
export interface Wallet extends Reader {
  /** Also throws `wallet/refused` above the limit of gas, and `wallet/replaced`. */
  send(call: Call, attempt?: Attempt): Promise<Receipt>
  /**
   * From now on all transactions together cost at most `wei` for gas. If their gas was only guessed, `priceMax` is
   * the price in wei that they may offer even beyond that.
   */
  limitGasCost(wei: bigint, priceMax?: bigint): void
  /** Only a wallet that sends nothing has this. It ends the command with transactions that belong together. */
  readonly print?: (calls: readonly Call[]) => never
  /** Returns the gas that `send` would use now. */
  estimate(call: Call): Promise<number>
  gasPrice(): Promise<GasPrice>
  /** Returns the nonce of the next transaction. */
  nonce(): Promise<number>
  /** Signs a text for people (EIP-191, "personal_sign"). Returns 65 bytes as 0x and hexadecimal digits. */
  sign(text: string): Promise<string>
  /** Signs typed data (EIP-712), and returns the same format as `sign`. */
  signTyped(text: TypedText): Promise<string>
}

/** An interrupted command is repeated on the same day; a month later, the same payment is another one. */
const rememberedMs = 12 * 3_600_000
/**
 * Another process with the same key can use the nonce first. One of the two always succeeds, so the other one fails at
 * most as often as the first one has transactions to send.
 */
const attemptsMax = 10
const retryMs = 20

interface Signer {
  readonly address: string
  signTransaction(transaction: object): Promise<string>
  signMessage(text: string): Promise<string>
  signTypedData(domain: object, types: object, message: object): Promise<string>
}

async function signerOf(key: WalletKey): Promise<Signer> {
  if ('mnemonic' in key) return devnetAccount(key)
  const { Wallet: KeyWallet } = await import('ethers/wallet')
  return new KeyWallet(key.privateKey)
}

/** A wallet may still spend this many wei on gas. Undefined means no limit. */
interface Budget {
  left: bigint | undefined
  priceMax: bigint
  /** Each transaction without a receipt reserves the most that it can cost, under its hash. */
  readonly reserved: Map<string, bigint>
}

/** A transaction mostly costs less than it may: what it left over is there for the next one. */
function settle({ left, reserved }: Budget, hash: string, costWei: bigint | undefined): bigint | undefined {
  const most = reserved.get(hash)
  reserved.delete(hash)
  return left === undefined || most === undefined || costWei === undefined ? left : left + most - costWei
}

/** The fee to offer within the budget. Fault `wallet/refused` if the present price is too high for it. */
function offeredFee(fees: Fees, gasLimit: number, { left, priceMax }: Budget): number {
  const affordable =
    left === undefined ? fees.maxFeePerGas : Math.max(Number(left / BigInt(gasLimit)), Number(priceMax))
  if (affordable >= fees.base + fees.maxPriorityFeePerGas) return Math.min(fees.maxFeePerGas, affordable)
  throw new Fault('wallet/refused', 'Gas costs more now than the amount that was shown. Nothing was sent.', {
    hint: 'Run the same command again to see the present cost.',
  })
}

interface Sender extends WalletOptions {
  readonly signer: Signer
  readonly budget: Budget
  readonly sent: SentTransactions
}

/** One attempt to send; an error of the endpoint, such as a used nonce, is returned as a value. */
async function sendOnce(
  { rpc, chainId, signer, budget, sent }: Sender,
  call: Call,
  purpose: string,
  nonceMin: number,
): Promise<{ refusal: RpcRefusal | undefined; transaction: SentTransaction }> {
  const from = signer.address
  const gas = await estimateGas(rpc, from, call)
  const [fees, count] = await Promise.all([
    readFees(rpc),
    rpc.call('eth_getTransactionCount', [from, 'pending']),
  ])
  const nonce = Math.max(parseQuantity(count, 'nonce'), nonceMin)
  // A transaction in between may raise the gas of this one.
  const gasLimit = Math.min(Math.ceil(gas * 1.2), fees.blockGas)
  const maxFeePerGas = offeredFee(fees, gasLimit, budget)
  const { maxPriorityFeePerGas } = fees
  const fields = { ...call, maxFeePerGas, maxPriorityFeePerGas, type: 2, chainId, nonce, gasLimit }
  const signed = await signer.signTransaction(fields)
  const hash = `0x${toHex(keccak_256(fromHex(signed)!))}`
  const transaction = { version: 1, chainId, from, nonce, hash, signed, purpose, sentAt: Date.now() } as const
  await sent.add(transaction)
  const answer = await rpc.request('eth_sendRawTransaction', [signed])
  // Some endpoints say so of a transaction that they have just accepted (MetaMask/metamask-extension#3669).
  const isAccepted =
    'result' in answer || /already (known|imported)|known transaction/i.test(answer.refusal.message)
  if (isAccepted && budget.left !== undefined) {
    const most = BigInt(gasLimit) * BigInt(maxFeePerGas)
    budget.reserved.set(hash, most)
    budget.left -= most
  }
  if (!isAccepted) await sent.remove(transaction)
  return { refusal: isAccepted ? undefined : answer.refusal, transaction }
}

async function sendWithRetry(sender: Sender, call: Call, purpose: string): Promise<SentTransaction> {
  let nonceMin = 0
  for (let attempt = 1; ; attempt++) {
    const { refusal, transaction } = await sendOnce(sender, call, purpose, nonceMin)
    if (refusal === undefined) return transaction
    const isTaken = /nonce|underpriced/i.test(refusal.message)
    if (!isTaken || attempt === attemptsMax) throw faultOf(refusal, sender.rpc.host, sender.signer.address)
    // Another transaction waits with this nonce, and the endpoint does not count it yet.
    if (/replacement/i.test(refusal.message)) nonceMin = transaction.nonce + 1
    await delay(retryMs * attempt)
  }
}

export async function createWallet(given: WalletOptions): Promise<Wallet> {
  const options = { ...waitDefaults, ...given }
  const { rpc } = options
  const signer = await signerOf(options.key)
  const from = signer.address
  let queue: Promise<unknown> = Promise.resolve()
  const budget: Budget = { left: undefined, priceMax: 0n, reserved: new Map() }

  const reader = createReader({ rpc, chainId: options.chainId, address: from })

  const sent =
    options.sentFolder === undefined
      ? noSentTransactions
      : openSentTransactions(options.sentFolder, options.chainId, from)
  const sender: Sender = { ...options, signer, budget, sent }

  const nonce = async (): Promise<number> =>
    parseQuantity(await rpc.call('eth_getTransactionCount', [from, 'pending']), 'nonce')

  /**
   * Returns the transaction of an earlier run for the same purpose. Unless it is a payment, it counts only if it is the
   * last one, because later ones may have changed the same thing.
   */
  const earlier = async (purpose: string, isPayment: boolean): Promise<SentTransaction | undefined> => {
    const found = await sent.find(purpose)
    if (found === undefined) return undefined
    const [next, receipt] = await Promise.all([nonce(), rpc.call('eth_getTransactionReceipt', [found.hash])])
    const isOld = receipt !== null && Date.now() - found.sentAt > rememberedMs
    if (!isOld && (isPayment || next <= found.nonce + 1)) {
      options.onEarlier?.(found)
      return found
    }
    await sent.remove(found)
    return undefined
  }

  const send = async (call: Call, attempt: Attempt = {}): Promise<Receipt> => {
    const {
      purpose = `${call.to} ${call.value ?? ''} ${toHex(keccak_256(utf8(call.data)))}`,
      isPayment = call.value !== undefined,
    } = attempt
    const queued = queue.then(
      async () => (await earlier(purpose, isPayment)) ?? sendWithRetry(sender, call, purpose),
    )
    queue = queued.catch(() => {})
    const transaction = await queued
    const result = await waitForReceipt(options, transaction)
    await sent.remove(transaction)
    if ('kind' in result) {
      budget.left = settle(budget, transaction.hash, 0n)
      if (result.kind === 'other' || (result.kind === 'unknown' && !isPayment)) return send(call, attempt)
      const what = result.kind === 'cancelled' ? 'cancelled' : 'replaced'
      throw new Fault('wallet/replaced', `Transaction ${transaction.hash} of ${from} was ${what}.`)
    }
    budget.left = settle(budget, transaction.hash, result.costWei)
    return succeededReceipt({ rpc, reader }, call, result)
  }

  return {
    ...reader,
    send,
    limitGasCost(wei, priceMax = 0n) {
      budget.left = wei
      budget.priceMax = priceMax
      budget.reserved.clear()
    },
    estimate: call => estimateGas(rpc, from, call),
    gasPrice: () => readGasPrice(rpc, options.chainId),
    nonce,
    sign: text => signer.signMessage(text),
    signTyped: ({ domain, types, message }) => signer.signTypedData(domain, types, message),
  }
}
