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
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { firstRegistrarCalls, registrarCalls } from '../../deployment/contract-functions.ts'
import { childNode, requireLabel } from '../../names/label.ts'
import type { NameRecord } from '../../proofs/storage-layout.ts'
import { type CallView, createViewCaller } from '../contract-call.ts'
import { readName } from '../read-name.ts'
import { type Reader, revertOf } from './contract-reader.ts'
import {
  createNameCalls,
  type NameCalls,
  renewalAttempt,
  requireHash,
  requireYears,
} from './encode-name-calls.ts'
import { createPayment, type Payment } from './pay-with-permit.ts'
import type { Receipt, Wallet } from './wallet.ts'

export interface NameTransactionsOptions {
  readonly wallet: Wallet
  readonly addresses: Addresses
}

export interface RegisterOptions {
  /** The term is 1 to 10 years, and 1 by default. */
  readonly years?: number
  /** It follows EIP-1577, in hexadecimal. Without it, the name points at nothing yet. */
  readonly contenthash?: string
  readonly progress?: Progress
}

/** INXT wei. */
export interface Price {
  readonly rent: bigint
  /** A name that was released recently costs this in addition to the rent. */
  readonly premium: bigint
}

/** The current step of a registration; `waitMs` is the length of a pause. */
export type Progress = (step: 'committing' | 'waiting' | 'registering', waitMs: number) => void

type Sending = {
  readonly [K in keyof NameCalls]: (...words: Parameters<NameCalls[K]>) => Promise<Receipt>
}

/**
 * Methods that send wait until the transaction is mined. Faults in addition to those of the calls: `chain/reverted`,
 * `chain/unreachable`, and `chain/mismatch` if another contract is at an address.
 */
export interface NameTransactions extends Sending {
  readonly address: string
  readonly payment: Payment
  readonly calls: NameCalls
  record(label: string): Promise<NameRecord>
  price(label: string, years: number): Promise<Price>
  /** A commitment can be used from this age on. */
  commitmentAgeMs(): Promise<number>
  /** Throws `name/taken` for a name that cannot be registered now, even if the wallet owns it. */
  requireFree(label: string): Promise<void>
  /** Returns the result of `registrationGas` at today's prices. */
  registrationGas(hasContent: boolean): Promise<{ commit: number; register: number }>
  /** Commits, waits and registers, with the wallet as the owner. Also throws `name/taken`. */
  register(label: string, options?: RegisterOptions): Promise<Receipt>
}

/** Clocks of chain and machine may differ, and a chain makes a block every 12 s. */
const patienceMs = 120_000
const retryMs = 250
const retryMsMax = 2000

/** GRACE of NameRegistry.sol. */
const graceMs = 90 * 86_400_000

/** Gas of `commit` when the other figures were measured. */
const commitGas = 46_000

/**
 * Gas of both transactions. The second one cannot be estimated before the first one is mined, so it is scaled by the
 * gas that the first one takes today: a hard fork can change the price of storage several times (EIP-8037). For an
 * account's first registration with a permit; a test compares them with the real ones.
 */
export function registrationGas(
  hasContent: boolean,
  commit: number = commitGas,
): { commit: number; register: number } {
  const scale = Math.max(1, commit / commitGas)
  return { commit, register: Math.ceil((hasContent ? 219_000 : 190_000) * scale) }
}

function takenOr(error: unknown, label: string): unknown {
  const revert = revertOf(error)
  if (revert?.error !== 'NameTaken') return error
  return new Fault('name/taken', `${label} belongs to ${revert.values['owner']}.`, { cause: error })
}

interface Context extends NameTransactionsOptions {
  readonly payment: Payment
  readonly callView: CallView
  /** Address and functions of the NameRegistrar. */
  readonly registrar: { readonly address: string; readonly calls: Interface }
}

/** The arguments of `register`, and the hash to commit to. */
async function registrationOf(
  { wallet, addresses, registrar }: Context,
  label: string,
  options: RegisterOptions,
): Promise<{ words: unknown[]; commitment: string }> {
  const years = requireYears(options.years ?? 1)
  const contenthash = requireHash(options.contenthash ?? '0x', 'a content hash')
  const { sequence } = await readName(wallet, addresses, label)
  const contract = `chain: ${wallet.chainId}\nregistrar: ${registrar.address}`
  const name = `name: ${label}\nyears: ${years}\ncontent: ${contenthash}\nchange: ${sequence + 1}`
  const secret = keccak_256(utf8(await wallet.sign(`INXT registration\n${contract}\n${name}`)))
  const words = [label, wallet.address, years, `0x${toHex(secret)}`, contenthash]
  const isFirst = addresses.format === 1
  const types = ['string', 'address', 'uint256', 'bytes32', 'bytes']
  const encoded = AbiCoder.defaultAbiCoder().encode(
    isFirst ? types : ['uint256', 'address', ...types],
    isFirst ? words : [wallet.chainId, registrar.address, ...words],
  )
  return { words, commitment: `0x${toHex(keccak_256(fromHex(encoded)!))}` }
}

/** Commits, unless the commitment exists; returns the time until it can be used. */
async function commit(context: Context, commitment: string, progress: Progress): Promise<number> {
  const { callView, wallet, registrar } = context
  const read = async (name: string, ...values: unknown[]): Promise<bigint> =>
    (await callView(registrar.address, registrar.calls, name, ...values))[0]
  const [madeAt, ageMin, ageMax] = await Promise.all([
    read('commitments', commitment),
    read('commitmentAgeMin'),
    read('commitmentAgeMax'),
  ])
  const age = BigInt(Math.floor(realClock.now() / 1000)) - madeAt
  // The clocks may differ: a commitment that the chain considers too old is made again.
  if (madeAt > 0n && age < ageMax && BigInt(await wallet.now()) < madeAt + ageMax) {
    return Math.max(0, Math.min(Number(ageMin - age), Number(ageMin))) * 1000
  }
  progress('committing', 0)
  const data = registrar.calls.encodeFunctionData('commit', [commitment])
  await wallet.send({ to: registrar.address, data })
  return Number(ageMin) * 1000
}

async function register(
  context: Context,
  label: string,
  options: RegisterOptions,
  progress: Progress,
): Promise<Receipt> {
  const { payment, callView, registrar, addresses } = context
  const { words, commitment } = await registrationOf(context, requireLabel(label), options)
  const price = async (): Promise<bigint> => {
    const [rent, premium] = await callView(registrar.address, registrar.calls, 'price', label, words[2])
    return rent + premium
  }
  // Before anything is spent: a name that is taken, or a lack of INXT, costs no gas.
  await requireFree(context, label)
  await payment.requireFunds(await price())
  const waitMs = await commit(context, commitment, progress)
  if (waitMs > 0) progress('waiting', waitMs)
  await delay(waitMs)
  progress('registering', 0)
  const calls = [registrar.calls.encodeFunctionData('register', words)]
  // Wallets and markets can show the name only if its label is stored.
  if (addresses.format !== 1) calls.push(registrar.calls.encodeFunctionData('storeLabel', [label]))
  const endsAt = realClock.now() + patienceMs
  for (let pauseMs = retryMs; ; pauseMs = Math.min(1.5 * pauseMs, retryMsMax)) {
    try {
      // The premium falls every second, so the present price is enough for the next block.
      return await payment.pay(registrar, calls, price)
    } catch (error) {
      if (revertOf(error)?.error !== 'CommitmentTooYoung' || realClock.now() > endsAt)
        throw takenOr(error, label)
      await delay(pauseMs)
    }
  }
}

async function requireFree(
  { callView, registrar, wallet, addresses }: Context,
  label: string,
): Promise<void> {
  const [isFree] = await callView(registrar.address, registrar.calls, 'available', label)
  if (isFree) return
  const { owner, expiresAt } = await readName(wallet, addresses, label)
  const day = (at: number): string => new Date(at).toISOString().slice(0, 10)
  const until = day(expiresAt)
  const now = (await wallet.now()) * 1000
  if (owner === wallet.address) {
    const hint = `Extend its term with \`inxt name renew ${label}\`.`
    const what =
      now < expiresAt ? `is yours already, until ${until}` : `is yours, but its term ended on ${until}`
    throw new Fault('name/taken', `${label} ${what}.`, { hint })
  }
  const what =
    now < expiresAt ? ` until ${until}` : `, who can still renew it until ${day(expiresAt + graceMs)}`
  throw new Fault('name/taken', `${label} belongs to ${owner}${what}.`)
}

/** Returns the price in INXT wei, and needs no account. Throws `name/invalid` or `chain/*`. */
export async function readPrice(
  reader: Reader,
  addresses: Addresses,
  label: string,
  years: number,
): Promise<{ rent: bigint; premium: bigint }> {
  const { address } = addresses.contracts.NameRegistrar
  const calls = new Interface(addresses.format === 1 ? firstRegistrarCalls : registrarCalls)
  const values = [requireLabel(label), requireYears(years)]
  const [rent, premium] = await createViewCaller(reader)(address, calls, 'price', ...values)
  return { rent, premium }
}

export function createNameTransactions(options: NameTransactionsOptions): NameTransactions {
  const { wallet, addresses } = options
  const { NameRegistrar, InxtToken } = addresses.contracts
  const callView = createViewCaller(wallet)
  const payment = createPayment({ wallet, token: InxtToken.address })
  const registrar = {
    address: NameRegistrar.address,
    calls: new Interface(addresses.format === 1 ? firstRegistrarCalls : registrarCalls),
  }
  const context: Context = { ...options, payment, callView, registrar }
  const calls = createNameCalls({
    ...context,
    node: label => childNode(addresses.suffixNode, requireLabel(label)),
  })
  return {
    address: wallet.address,
    payment,
    calls,
    record: async label => readName(wallet, addresses, label),
    price: (label, years) => readPrice(wallet, addresses, label, years),
    async commitmentAgeMs() {
      const [ageMin] = await callView(registrar.address, registrar.calls, 'commitmentAgeMin')
      return Number(ageMin) * 1000
    },
    requireFree: async label => requireFree(context, requireLabel(label)),
    async registrationGas(hasContent) {
      // Any commitment takes the same gas.
      const commitment = `0x${toHex(crypto.getRandomValues(new Uint8Array(32)))}`
      const data = registrar.calls.encodeFunctionData('commit', [commitment])
      return registrationGas(hasContent, await wallet.estimate({ to: registrar.address, data }))
    },
    register: (label, given = {}) => register(context, label, given, given.progress ?? (() => {})),
    async renew(label, years) {
      const call = await calls.renew(label, years)
      return wallet.send(call, renewalAttempt(call, label, years))
    },
    transfer: async (...words) => wallet.send(await calls.transfer(...words)),
    setContenthash: async (...words) => wallet.send(await calls.setContenthash(...words)),
    setZonehash: async (...words) => wallet.send(await calls.setZonehash(...words)),
    setDelegate: async (...words) => wallet.send(await calls.setDelegate(...words)),
    setZoneDelegate: async (...words) => wallet.send(await calls.setZoneDelegate(...words)),
  }
}
