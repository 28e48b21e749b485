// The wallet of a member whose key stays in the browser. The server prepares each digest, and the page signs it.

import { getAddress } from 'ethers/address'
import { hashMessage, TypedDataEncoder } from 'ethers/hash'
import { Transaction, type TransactionLike } from 'ethers/transaction'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { createWallet, type KeySigner } from '../../registry-contract/io/wallet/wallet.ts'
import { signMethod } from '../overviews/action-events.ts'
import type { Page } from './event-stream.ts'

/** The page signs without asking anybody, so an answer that takes longer is lost. */
const answerMs = 60_000

export function walletInPage(address: string, page: Pick<Page, 'askWallet'>): OpenWallet {
  const sign = async (digest: string): Promise<string> => {
    const { promise, resolve } = Promise.withResolvers<unknown>()
    const cancel = realClock.after(answerMs, () => resolve(undefined))
    page.askWallet(signMethod, [digest]).then(resolve, resolve)
    const answer = await promise
    cancel()
    if (typeof answer === 'string' && /^0x[0-9a-f]{64}[0-7][0-9a-f]{63}1[bc]$/.test(answer)) return answer
    throw new Fault('wallet/refused', 'The page did not sign.', {
      hint: 'Try again, and keep the page open until the action has finished.',
    })
  }
  const key: KeySigner = {
    address: getAddress(address),
    signMessage: text => sign(hashMessage(text)),
    signTypedData: (domain, types, message) => sign(TypedDataEncoder.hash(domain, types, message)),
    async signTransaction(fields) {
      const transaction = Transaction.from(fields as TransactionLike)
      transaction.signature = await sign(transaction.unsignedHash)
      return transaction.serialized
    },
  }
  return (rpc, chainId) => createWallet({ rpc, chainId, key })
}
