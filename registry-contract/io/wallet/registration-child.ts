// The child process of spawn-registration.ts: receives one registration and sends its outcome. It ends with its
// parent.

import { once } from 'node:events'
import { isFault } from '../../../base/fault.ts'
import { ignoreProxy } from '../../../base/io/https-proxy.ts'
import { isEdgeUrls } from '../../built-in/edge-urls.ts'
import { offerWalletKey } from '../../built-in/io/offer-keys.ts'
import { createRpcs } from '../json-rpc.ts'
import { createEdgeTransactions, type SignByEdge } from './edge-transactions.ts'
import type { ChildMessage, EdgeRegistration } from './spawn-registration.ts'
import { createWallet } from './wallet.ts'

const signByParent: SignByEdge = async bytes => {
  const answer = once(process, 'message')
  process.send!({ sign: bytes })
  const [signature] = await answer
  return signature as Uint8Array
}

async function register(registration: EdgeRegistration): Promise<ChildMessage> {
  const { url, chainId, key, addresses, place, stake, owner, sentFolder } = registration
  if (isEdgeUrls(url)) offerWalletKey(key)
  const rpc = createRpcs(url)[0]!
  try {
    const wallet = await createWallet({ rpc, chainId, key, sentFolder })
    await createEdgeTransactions({ wallet, addresses, owner }).registerEdge(place, signByParent, stake)
    return { owner: owner ?? wallet.address }
  } catch (error) {
    if (!isFault(error)) throw error
    return { fault: { code: error.code, what: error.message, hint: error.hint } }
  } finally {
    await rpc.close()
  }
}

ignoreProxy()
process.once('disconnect', () => process.exit())
process.once('message', async (registration: EdgeRegistration) => {
  const outcome = await register(registration)
  process.send!(outcome, () => process.disconnect())
})
