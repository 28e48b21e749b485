// The wallet of a member whose key stays in the browser. The server prepares each digest, and the page signs it.

import { toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { digestSigner } from '../../registry-contract/io/wallet/key-signer.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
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
  const key = digestSigner(address, digest => sign(`0x${toHex(digest)}`))
  return async (rpc, chainId) => ({ ...(await createWallet({ rpc, chainId, key })), signsUnasked: true })
}
