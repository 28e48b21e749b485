// Sends transactions from one account: estimate, nonce, signature, receipt.
//
// The providers of ethers wait 10 ms to batch requests, lose the revert data of an estimate, and count a nonce for a
// transaction that was never sent, after which all later ones wait for ever (ethers issue 4811).
//
// Transactions are sent one after the other: each gets its nonce from the endpoint.
// Receipts are awaited independently, so several transactions fit one block.
// Other processes may use the same key: if two use the same nonce, one of them signs again with the next nonce.
//
// An endpoint may report any fee. So a command sets a limit with the amount that it showed, and no transaction is
// signed that could cost more.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { backoffDelayMs } from '../../../base/backoff.ts'
import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { readAhead } from '../../../base/io/read-ahead.ts'
import { isPrivateNetwork } from '../../deployment/known-chains.ts'
import type { Rpc } from '../json-rpc.ts'
import { withReceipt } from '../rpc-endpoint.ts'
import { type Call, createReader, faultOf, nonceOf, type Reader } from './contract-reader.ts'
import { builtInFees, estimateGas, type Fees, type GasPrice, readFees, readGasPrice } from './fees.ts'
import type { KeySigner } from './key-signer.ts'
import { devnetAccount, type WalletKey } from './private-key.ts'
import { type SentTransaction, SentTransactions } from './sent-transactions.ts'
import {
  parseReceipt,
  type Receipt,
  type Result,
  succeededReceipt,
  type WaitOptions,
  waitDefaults,
  waitForReceipt,
} from './transaction-receipt.ts'

export type { GasPrice, Receipt, WalletKey }

export interface WalletOptions extends Partial<WaitOptions> {
  readonly rpc: Rpc
  readonly chainId: number
  readonly key: WalletKey | KeySigner
  /** Called when `send` waits for a transaction of an earlier run instead of sending another one. */
  readonly onEarlier?: ((earlier: SentTransaction) => void) | undefined
}

/** Structured data to sign (EIP-712). */
export interface TypedText {
  readonly domain: Readonly<Record<string, unknown>>
  readonly types: Readonly<Record<string, { name: string; type: string }[]>>
  readonly message: Readonly<Record<string, unknown>>
}

/** Lets a later run recognise the transaction of an interrupted one. */
export interface Attempt {
  /**
   * Idempotency key, shared by all attempts at the same operation. Defaults to the call itself, so a call whose
   * signature or date differs each time must set it.
   */
  readonly purpose?: string
  /** Whether repeating the call would spend money twice. True by default for a call with value. */
  readonly isPayment?: boolean
}

/** Faults of what it sends: `chain/reverted` with the contract's reason or `wallet/empty`, `chain/unreachable`. */
export interface Wallet extends Reader {
  /** Also throws `wallet/refused` above the limit of gas, and `wallet/replaced`. */
  send(call: Call, attempt?: Attempt): Promise<Receipt>
  /** Reads ahead what `send` needs for the same object, if that is the next call. Signs and sends nothing. */
  readonly prepare?: (call: Call) => void
  /**
   * From now on all transactions together cost at most `wei` for gas. If their gas was only guessed, `priceMax` is
   * the price in wei that they may offer even beyond that.
   */
  limitGasCost(wei: bigint, priceMax?: bigint): void
  /** Ends the command by printing a group of transactions. Present only on a wallet that does not send. */
  readonly print?: (calls: readonly Call[]) => never
  /** True if signing is known to ask nobody, unlike with a hardware or browser wallet. */
  readonly signsUnasked?: boolean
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

/** Covers the retry of an interrupted command on the same day. An identical payment a month later is a new one. */
const rememberedMs = 12 * 3_600_000
/**
 * Another process with the same key can use the nonce first. An endpoint could pretend that, and send all that was
 * signed. Only the edges of a team are trusted, so only there an attempt that lost to another one does not count.
 */
const attemptsMax = 10
const retryMs = { first: 40, max: 2000 }

async function signerOf(key: WalletKey | KeySigner): Promise<KeySigner> {
  if ('signMessage' in key) return key
  if ('mnemonic' in key) return devnetAccount(key)
  const { privateKeySigner } = await import('./key-signer.ts')
  return privateKeySigner(key.privateKey)
}

/** What a wallet may still spend on gas, in wei. */
class GasBudget {
  #left: bigint
  readonly #priceMax: bigint
  /** Maximum cost of each pending transaction, by hash. */
  readonly #reserved = new Map<string, bigint>()

  constructor(wei: bigint, priceMax: bigint) {
    this.#left = wei
    this.#priceMax = priceMax
  }

  /** Throws Fault `wallet/refused` if the present price is too high. */
  feeToOffer(fees: Fees, gasLimit: number): number {
    const affordable = Math.max(Number(this.#left / BigInt(gasLimit)), Number(this.#priceMax))
    if (affordable >= fees.base + fees.maxPriorityFeePerGas) return Math.min(fees.maxFeePerGas, affordable)
    throw new Fault(
      'wallet/refused',
      'Gas costs more now than the amount that was shown. Nothing was sent.',
      {
        hint: 'Run the same command again to see the current cost.',
      },
    )
  }

  reserve(hash: string, wei: bigint): void {
    this.#reserved.set(hash, wei)
    this.#left -= wei
  }

  /** A transaction mostly costs less than it may, and leaves the rest to the next one. */
  settle(hash: string, costWei: bigint | undefined): void {
    const most = this.#reserved.get(hash)
    this.#reserved.delete(hash)
    if (most !== undefined && costWei !== undefined) this.#left += most - costWei
  }
}

interface Terms {
  readonly gas: number
  readonly fees: Fees
  /** Transactions of the account so far. */
  readonly count: number
}

interface Submission {
  readonly transaction: SentTransaction
  /** Set if the endpoint has answered with the receipt. */
  readonly mined?: Result | undefined
}

class Sender {
  readonly reader: Reader
  /** Undefined for no limit. */
  budget: GasBudget | undefined
  readonly #options: WalletOptions & WaitOptions
  readonly #signer: KeySigner
  readonly #sent: SentTransactions | undefined
  readonly #inTurn = createKeyedMutex()
  #prepared: { readonly call: Call; readonly terms: () => Promise<Terms> } | undefined

  constructor(options: WalletOptions, signer: KeySigner) {
    const { rpc, chainId, sentFolder } = options
    this.reader = createReader({ rpc, chainId, address: signer.address })
    this.#options = { ...waitDefaults, ...options }
    this.#signer = signer
    if (sentFolder !== undefined) this.#sent = new SentTransactions(sentFolder, chainId, signer.address)
  }

  readonly prepare = (call: Call): void => {
    this.#prepared = { call, terms: readAhead(() => this.#readTerms(call)) }
  }

  readonly send = async (call: Call, attempt: Attempt = {}): Promise<Receipt> => {
    const {
      purpose = `${call.to} ${call.value ?? ''} ${toHex(keccak_256(utf8(call.data)))}`,
      isPayment = call.value !== undefined,
    } = attempt
    const { transaction, mined } = await this.#inTurn('', async (): Promise<Submission> => {
      const earlier = await this.#earlier(purpose, isPayment)
      return earlier === undefined ? this.#sendWithRetry(call, purpose) : { transaction: earlier }
    })
    const result = mined ?? (await waitForReceipt(this.#options, transaction))
    await this.#sent?.remove(transaction)
    this.budget?.settle(transaction.hash, 'kind' in result ? 0n : result.costWei)
    if (mined?.succeeded) return mined.receipt
    if (!('kind' in result))
      return succeededReceipt({ rpc: this.#options.rpc, reader: this.reader }, call, result)
    if (result.kind === 'other' || (result.kind === 'unknown' && !isPayment)) return this.send(call, attempt)
    const what = result.kind === 'cancelled' ? 'cancelled' : 'replaced'
    throw new Fault(
      'wallet/replaced',
      `Transaction ${transaction.hash} of ${this.#signer.address} was ${what}.`,
    )
  }

  /**
   * Returns the transaction of an earlier run for the same purpose. Unless it is a payment, it counts only if it is the
   * last one, because later ones may have changed the same thing.
   */
  async #earlier(purpose: string, isPayment: boolean): Promise<SentTransaction | undefined> {
    const { rpc, onEarlier } = this.#options
    const found = await this.#sent?.find(purpose)
    if (found === undefined) return undefined
    const [next, receipt] = await Promise.all([
      nonceOf(rpc, this.#signer.address),
      rpc.call('eth_getTransactionReceipt', [found.hash]),
    ])
    const isOld = receipt !== null && Date.now() - found.sentAt > rememberedMs
    if (!isOld && (isPayment || next <= found.nonce + 1)) {
      onEarlier?.(found)
      return found
    }
    await this.#sent?.remove(found)
    return undefined
  }

  async #sendWithRetry(call: Call, purpose: string): Promise<Submission> {
    const { rpc } = this.#options
    let nonceMin = 0
    let earlierNonce = Number.POSITIVE_INFINITY
    for (let attempt = 0, counted = 0; ; attempt++) {
      const { transaction, costMax } = await this.#sign(call, purpose, nonceMin)
      await this.#sent?.add(transaction)
      const answer = isPrivateNetwork(this.#options)
        ? await rpc.request('eth_sendRawTransaction', [transaction.signed, withReceipt])
        : await rpc.request('eth_sendRawTransaction', [transaction.signed])
      // Some endpoints say so of a transaction that they have just accepted (MetaMask/metamask-extension#3669).
      if ('result' in answer || /already (known|imported)|known transaction/i.test(answer.refusal.message)) {
        this.budget?.reserve(transaction.hash, costMax)
        const hasReceipt = 'result' in answer && typeof answer.result === 'object'
        return { transaction, mined: hasReceipt ? parseReceipt(answer.result, transaction.hash) : undefined }
      }
      await this.#sent?.remove(transaction)
      const isTaken = /nonce|underpriced/i.test(answer.refusal.message)
      if (!isPrivateNetwork(this.#options) || transaction.nonce <= earlierNonce) counted++
      if (!isTaken || counted === attemptsMax) throw faultOf(answer.refusal, rpc.host, transaction.from)
      earlierNonce = transaction.nonce
      // Another transaction waits with this nonce, and the endpoint does not count it yet.
      if (/replacement/i.test(answer.refusal.message)) nonceMin = transaction.nonce + 1
      // With equal pauses, those that lost would meet again.
      await delay(Math.random() * backoffDelayMs(retryMs.first, attempt, retryMs.max))
    }
  }

  async #readTerms(call: Call): Promise<Terms> {
    const { rpc } = this.#options
    const from = this.#signer.address
    const [gas, fees, count] = await Promise.all([
      estimateGas(rpc, from, call),
      isPrivateNetwork(this.#options) ? builtInFees : readFees(rpc),
      nonceOf(rpc, from),
    ])
    return { gas, fees, count }
  }

  async #sign(call: Call, purpose: string, nonceMin: number) {
    const { chainId } = this.#options
    const from = this.#signer.address
    const prepared = this.#prepared
    this.#prepared = undefined
    const { gas, fees, count } = await (prepared?.call === call ? prepared.terms() : this.#readTerms(call))
    const nonce = Math.max(count, nonceMin)
    // A transaction in between may raise the gas of this one.
    const gasLimit = Math.min(Math.ceil(gas * 1.2), fees.blockGas)
    const maxFeePerGas = this.budget?.feeToOffer(fees, gasLimit) ?? fees.maxFeePerGas
    const { maxPriorityFeePerGas } = fees
    const fields = { ...call, maxFeePerGas, maxPriorityFeePerGas, type: 2, chainId, nonce, gasLimit } as const
    const signed = await this.#signer.signTransaction(fields)
    const hash = `0x${toHex(keccak_256(fromHex(signed)!))}`
    const transaction = {
      version: 1,
      chainId,
      from,
      nonce,
      hash,
      signed,
      purpose,
      sentAt: Date.now(),
    } as const
    return { transaction, costMax: BigInt(gasLimit) * BigInt(maxFeePerGas) }
  }
}

export async function createWallet(options: WalletOptions): Promise<Wallet> {
  const { rpc, chainId, key } = options
  const signer = await signerOf(key)
  const sender = new Sender(options, signer)
  return {
    ...sender.reader,
    signsUnasked: !('signMessage' in key),
    send: sender.send,
    prepare: sender.prepare,
    limitGasCost(wei, priceMax = 0n) {
      sender.budget = new GasBudget(wei, priceMax)
    },
    estimate: call => estimateGas(rpc, signer.address, call),
    gasPrice: () => readGasPrice(rpc, chainId),
    nonce: () => nonceOf(rpc, signer.address),
    sign: text => signer.signMessage(text),
    signTyped: ({ domain, types, message }) => signer.signTypedData(domain, types, message),
  }
}
