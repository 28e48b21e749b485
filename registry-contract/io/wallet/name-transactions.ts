// Operations of a wallet on names: read, register, renew, update and transfer.
//
// Registration takes two transactions with a pause between them (NameRegistrar.sol explains why). The secret of the
// first one is derived from the wallet's signature of what is registered: nobody else can guess it, and a run that was
// interrupted in the pause finds its commitment again, without a file. The signed text has chain and contract, so that
// a rehearsal on a test network shows nothing of a registration elsewhere, and the sequence of the name, so that a name
// that is registered again years later has another secret.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { AbiCoder, Interface } from 'ethers/abi'
import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { type Addresses, requireCurrentFormat } from '../../deployment/contract-addresses.ts'
import { firstRegistrarCalls, registrarCalls } from '../../deployment/contract-functions.ts'
import { requireLabel } from '../../names/label.ts'
import { graceMs, neverExpires } from '../../names/name-expiry.ts'
import type { NameRecord } from '../../proofs/storage-layout.ts'
import { createViewCaller } from '../contract-call.ts'
import { readName } from '../read-name.ts'
import { type Reader, revertOf } from './contract-reader.ts'
import {
  createNameCalls,
  type NameCalls,
  renewalAttempt,
  requireHash,
  requireYears,
} from './encode-name-calls.ts'
import { estimateCommit, guessGas, usualCommitGas } from './fees.ts'
import { createPayment, type Payment, retryOnRevert, type Spender } from './pay-with-permit.ts'
import type { Receipt, Wallet } from './wallet.ts'

export interface NameTransactionsOptions {
  readonly wallet: Wallet
  readonly addresses: Addresses
}

export interface RegisterOptions {
  /** 1 to 10; 1 by default. */
  readonly years?: number
  /** EIP-1577 format, in hexadecimal. If absent, the name has no content yet. */
  readonly contenthash?: string
  readonly progress?: Progress
}

/** INXT wei. */
export interface Price {
  readonly rent: bigint
  /** Surcharge on the rent for a recently released name. */
  readonly premium: bigint
}

/** The current step of a registration; `waitMs` is the length of a pause. */
export type Progress = (step: 'committing' | 'waiting' | 'registering', waitMs: number) => void

/** Clocks of chain and machine may differ, and a chain makes a block every 12 s. */
const retries = { patienceMs: 120_000, pauseMs: 250 }

/**
 * Gas of both transactions of an account's first registration. The second one cannot be estimated before the first one
 * is mined. A test compares the figures with the real ones.
 */
export function registrationGas(
  hasContent: boolean,
  commit = usualCommitGas,
): { commit: number; register: number } {
  return { commit, register: guessGas(hasContent ? 219_000 : 190_000, commit) }
}

function takenOr(error: unknown, label: string): unknown {
  const revert = revertOf(error)
  if (revert?.error !== 'NameTaken') return error
  return new Fault('name/taken', `${label} belongs to ${revert.values['owner']}.`, { cause: error })
}

/** Returns the price in INXT wei, and needs no account. Throws `name/invalid` or `chain/*`. */
export async function readPrice(
  reader: Reader,
  addresses: Addresses,
  label: string,
  years: number,
): Promise<Price> {
  const { address, calls } = registrarOf(addresses)
  const values = [requireLabel(label), requireYears(years)]
  if (addresses.builtIn) return { rent: 0n, premium: 0n }
  const [rent, premium] = await createViewCaller(reader)(address, calls, 'price', ...values)
  return { rent, premium }
}

/**
 * Methods that send wait until the transaction is mined. Beside the Faults of the calls, they throw `chain/reverted`,
 * `chain/unreachable`, and `chain/mismatch` if another contract is at an address.
 */
export class NameTransactions {
  readonly address: string
  readonly payment: Payment
  readonly calls: NameCalls
  readonly #wallet: Wallet
  readonly #addresses: Addresses
  readonly #registrar: Spender

  constructor({ wallet, addresses }: NameTransactionsOptions) {
    this.#wallet = wallet
    this.#addresses = addresses
    this.#registrar = registrarOf(addresses)
    this.address = wallet.address
    this.payment = createPayment({ wallet, token: addresses.contracts.InxtToken.address })
    this.calls = createNameCalls(wallet, addresses, this.payment, this.#registrar)
  }

  async record(label: string): Promise<NameRecord> {
    return readName(this.#wallet, this.#addresses, label)
  }

  price(label: string, years: number): Promise<Price> {
    return readPrice(this.#wallet, this.#addresses, label, years)
  }

  /** Returns the minimum age of a usable commitment. */
  async commitmentAgeMs(): Promise<number> {
    return Number(await this.#view('commitmentAgeMin')) * 1000
  }

  /** Throws `name/taken` for a name that cannot be registered now, even if the wallet owns it. */
  async requireFree(label: string): Promise<void> {
    if (await this.#view<boolean>('available', requireLabel(label))) return
    const { owner, expiresAt } = await this.record(label)
    if (neverExpires(expiresAt))
      throw new Fault(
        'name/taken',
        `${label} ${owner === this.address ? 'is yours already' : `belongs to ${owner}`}.`,
      )
    const day = (at: number): string => new Date(at).toISOString().slice(0, 10)
    const until = day(expiresAt)
    const now = (await this.#wallet.now()) * 1000
    if (owner === this.#wallet.address) {
      const hint = `Extend its term with \`inxt name renew ${label}\`.`
      const what =
        now < expiresAt
          ? `is yours already, until ${until}`
          : `is yours, but its registration expired on ${until}`
      throw new Fault('name/taken', `${label} ${what}.`, { hint })
    }
    const what =
      now < expiresAt ? ` until ${until}` : `, who can still renew it until ${day(expiresAt + graceMs)}`
    throw new Fault('name/taken', `${label} belongs to ${owner}${what}.`)
  }

  /** Returns the result of `registrationGas` at today's prices. */
  async registrationGas(hasContent: boolean): Promise<{ commit: number; register: number }> {
    return registrationGas(hasContent, await estimateCommit(this.#wallet.estimate, this.#addresses))
  }

  /** Commits, waits and registers, with the wallet as the owner. Also throws `name/taken`. */
  async register(label: string, options: RegisterOptions = {}): Promise<Receipt> {
    const { progress = () => {}, years = 1 } = options
    const { words, commitment } = await this.#registrationOf(requireLabel(label), options)
    const price = async (): Promise<bigint> => {
      const { rent, premium } = await this.price(label, years)
      return rent + premium
    }
    // Before anything is spent: a name that is taken, or a lack of INXT, costs no gas.
    await this.requireFree(label)
    await this.payment.requireFunds(await price())
    const waitMs = await this.#commit(commitment, progress)
    if (waitMs > 0) progress('waiting', waitMs)
    await delay(waitMs)
    progress('registering', 0)
    const calls = [this.#registrar.calls.encodeFunctionData('register', words)]
    // Wallets and markets can show the name only if its label is stored.
    calls.push(this.#registrar.calls.encodeFunctionData('storeLabel', [label]))
    // The premium falls every second, so the present price is enough for the next block.
    const pay = () => this.payment.pay(this.#registrar, calls, price)
    return retryOnRevert('CommitmentTooYoung', retries, pay).catch(error => {
      throw takenOr(error, label)
    })
  }

  async renew(label: string, years: number): Promise<Receipt> {
    const call = await this.calls.renew(label, years)
    return this.#wallet.send(call, renewalAttempt(call, label, years))
  }

  async transfer(label: string, to: string, from?: string): Promise<Receipt> {
    return this.#wallet.send(await this.calls.transfer(label, to, from))
  }

  async setContenthash(label: string, contenthash: string): Promise<Receipt> {
    return this.#wallet.send(await this.calls.setContenthash(label, contenthash))
  }

  async setZonehash(label: string, zonehash: string): Promise<Receipt> {
    return this.#wallet.send(await this.calls.setZonehash(label, zonehash))
  }

  async setDelegate(label: string, delegate: string): Promise<Receipt> {
    return this.#wallet.send(await this.calls.setDelegate(label, delegate))
  }

  async setZoneDelegate(label: string, delegate: string): Promise<Receipt> {
    return this.#wallet.send(await this.calls.setZoneDelegate(label, delegate))
  }

  /** Returns the arguments of `register`, and the hash to commit to. */
  async #registrationOf(
    label: string,
    options: RegisterOptions,
    earlier = '',
  ): Promise<{ words: unknown[]; commitment: string }> {
    const years = requireYears(options.years ?? 1)
    requireCurrentFormat(this.#addresses, 'new names')
    const contenthash = requireHash(options.contenthash ?? '0x', 'a content hash')
    const { sequence } = await this.record(label)
    const contract = `chain: ${this.#wallet.chainId}\nregistrar: ${this.#registrar.address}`
    const name = `name: ${label}\nyears: ${years}\ncontent: ${contenthash}\nchange: ${sequence + 1}`
    const secret = keccak_256(
      utf8(await this.#wallet.sign(`INXT registration\n${contract}\n${name}${earlier}`)),
    )
    const words = [label, this.#wallet.address, years, `0x${toHex(secret)}`, contenthash]
    const encoded = AbiCoder.defaultAbiCoder().encode(
      ['uint256', 'address', 'string', 'address', 'uint256', 'bytes32', 'bytes'],
      [this.#wallet.chainId, this.#registrar.address, ...words],
    )
    const commitment = `0x${toHex(keccak_256(fromHex(encoded)!))}`
    // A commitment from a time when the sequencer's clock was ahead cannot be used or renewed until that time comes.
    const madeAtS = this.#addresses.builtIn ? Number(await this.#view('commitments', commitment)) : 0
    if (1000 * madeAtS <= Date.now() + retries.patienceMs) return { words, commitment }
    return this.#registrationOf(label, options, `\nafter: ${commitment}`)
  }

  /** Commits, unless the commitment exists. Returns the time until it can be used. */
  async #commit(commitment: string, progress: Progress): Promise<number> {
    // On the built-in chain, a commitment can be used at once, and repeating it costs nothing.
    const [madeAt, ageMin, ageMax] = this.#addresses.builtIn
      ? [0n, 0n, 0n]
      : await Promise.all([
          this.#view('commitments', commitment),
          this.#view('commitmentAgeMin'),
          this.#view('commitmentAgeMax'),
        ])
    const age = BigInt(Math.floor(realClock.now() / 1000)) - madeAt
    // The clocks may differ: a commitment that the chain considers too old is made again.
    if (madeAt > 0n && age < ageMax && BigInt(await this.#wallet.now()) < madeAt + ageMax) {
      return Math.max(0, Math.min(Number(ageMin - age), Number(ageMin))) * 1000
    }
    progress('committing', 0)
    const data = this.#registrar.calls.encodeFunctionData('commit', [commitment])
    await this.#wallet.send({ to: this.#registrar.address, data })
    return Number(ageMin) * 1000
  }

  /** Returns the first value of a view of the registrar. */
  async #view<Value = bigint>(name: string, ...values: unknown[]): Promise<Value> {
    const { address, calls } = this.#registrar
    return (await createViewCaller(this.#wallet)(address, calls, name, ...values))[0]
  }
}

function registrarOf({ contracts, format }: Addresses): Spender {
  const calls = new Interface(format === 1 ? firstRegistrarCalls : registrarCalls)
  return { address: contracts.NameRegistrar.address, calls }
}
