// Pays in INXT in the same transaction as the purchase.
//
// The payer signs an allowance of exactly the price (EIP-2612); the contract uses it and takes the payment in one
// `multicall`. So there is one transaction instead of two, and no allowance remains. An existing allowance is used as
// it is.

import { Interface } from 'ethers/abi'
import { Signature } from 'ethers/crypto'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { retry } from '../../../base/io/poll.ts'
import { onFirstUse } from '../../../base/memoize.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { tokenCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../contract-call.ts'
import { type Call, type Reader, revertOf } from './contract-reader.ts'
import type { Receipt, Wallet } from './wallet.ts'

export interface PaymentOptions {
  readonly wallet: Wallet
  /** Address of the INXT token. */
  readonly token: string
}

export type Payment = ReturnType<typeof createPayment>

export interface Spender {
  readonly address: string
  /** The contract must have `permit` and `multicall`. */
  readonly calls: Interface
}

/** Concurrent payments of one wallet: each waits until the one before is in a block. */
const retries = { patienceMs: 180_000, pauseMs: 100 }
const pauseMsMax = 2000
/** Long, because the transaction that uses a permit may stay pending. */
const permitLifeS = 24 * 60 * 60

const calls = onFirstUse(() => new Interface(tokenCalls))

/** INXT wei of an account. Faults: `chain/mismatch` when `token` is not INXT, and those of `reader.read`. */
export async function inxtOf(reader: Reader, token: string, account: string): Promise<bigint> {
  const [value] = await createViewCaller(reader)(token, calls(), 'balanceOf', account)
  return BigInt(value)
}

export async function tokenName(reader: Reader, token: string): Promise<string> {
  const [name] = await createViewCaller(reader)(token, calls(), 'name')
  return String(name)
}

/** An account that is a contract cannot sign a permit, so it sends this first. */
export function approvalCall(token: string, spender: string, value: bigint): Call {
  const approve = new Interface(['function approve(address spender, uint256 value)'])
  return { to: token, data: approve.encodeFunctionData('approve', [spender, value]) }
}

export function createPayment({ wallet, token }: PaymentOptions) {
  const callView = createViewCaller(wallet)
  const read = async (name: string, ...values: unknown[]): Promise<bigint> => {
    const [value] = await callView(token, calls(), name, ...values)
    return BigInt(value)
  }
  /** Returns the INXT wei of the wallet. */
  const balance = (): Promise<bigint> => inxtOf(wallet, token, wallet.address)

  const permit = async (spender: string, value: bigint): Promise<unknown[]> => {
    // A development chain mines only on demand: its newest block may be days old.
    const now = Math.max(await wallet.now(), Math.floor(realClock.now() / 1000))
    const deadline = now + permitLifeS
    const name = await tokenName(wallet, token)
    const signature = await wallet.signTyped({
      domain: { name, version: '1', chainId: wallet.chainId, verifyingContract: token },
      types: {
        Permit: [
          { name: 'owner', type: 'address' },
          { name: 'spender', type: 'address' },
          { name: 'value', type: 'uint256' },
          { name: 'nonce', type: 'uint256' },
          { name: 'deadline', type: 'uint256' },
        ],
      },
      message: {
        owner: wallet.address,
        spender,
        value,
        nonce: await read('nonces', wallet.address),
        deadline,
      },
    })
    const { v, r, s } = Signature.from(signature)
    return [value, deadline, v, r, s]
  }

  /** Throws `wallet/empty` with both amounts if the wallet has less. */
  const requireFunds = async (cost: bigint): Promise<void> => {
    if (cost === 0n) return
    const has = await balance()
    if (has >= cost) return
    const what = `${wallet.address} has ${amountText(has, 'down')} INXT; this costs ${amountText(cost)} INXT.`
    const hint = `Send INXT to ${wallet.address} and run the same command again.`
    throw new Fault('wallet/empty', what, { hint })
  }

  /** Returns call data that pays `cost` INXT wei to `spender` and makes the `calls`. Throws like `requireFunds`. */
  const paying = async (spender: Spender, calls: readonly string[], cost: bigint): Promise<string> => {
    await requireFunds(cost)
    const encode = (name: string, values: unknown[]): string => spender.calls.encodeFunctionData(name, values)
    const isAllowed = cost === 0n || (await read('allowance', wallet.address, spender.address)) >= cost
    const joined = (all: readonly string[]): string =>
      all.length === 1 ? all[0]! : encode('multicall', [all])
    if (isAllowed) return joined(calls)
    wallet.print?.([approvalCall(token, spender.address, cost), { to: spender.address, data: joined(calls) }])
    return joined([encode('permit', await permit(spender.address, cost)), ...calls])
  }

  return {
    balance,
    requireFunds,
    paying,
    /**
     * Sends the payment, and signs again if another payment of the wallet used the nonce of the permit first. `purpose`
     * is that of `Attempt`.
     */
    pay: (
      spender: Spender,
      calls: readonly string[],
      cost: () => Promise<bigint>,
      purpose = calls.join(' '),
    ) =>
      retryOnRevert('ERC20InsufficientAllowance', retries, async () =>
        wallet.send({ to: spender.address, data: await paying(spender, calls, await cost()) }, { purpose }),
      ),
  }
}

/** Repeats `send` with growing pauses while the contract rejects it with this error. */
export async function retryOnRevert(
  errorName: string,
  { patienceMs, pauseMs }: typeof retries,
  send: () => Promise<Receipt>,
): Promise<Receipt> {
  const rules = { withinMs: patienceMs, pauseMs, pauseMsMax }
  return retry(rules, send, error => revertOf(error)?.error === errorName)
}
