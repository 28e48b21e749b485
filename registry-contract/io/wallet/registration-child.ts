// The child process of spawn-registration.ts: receives one registration and sends its outcome. It ends with its
// parent.

import { once } from 'node:events'
import { Fault, isFault } from '../../../base/fault.ts'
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
  const { url, chainId, key, addresses, place, stake, owner, sentFolder, withdrawnHint } = registration
  if (isEdgeUrls(url)) offerWalletKey(key)
  const rpc = createRpcs(url)[0]!
  try {
    const wallet = await createWallet({ rpc, chainId, key, sentFolder })
    const operator = createEdgeTransactions({ wallet, addresses, owner })
    // The edge's own copy of the registry may predate the withdrawal, or a later registration by its owner.
    if (withdrawnHint !== undefined && (await operator.edgeState(place.peerKey)).owner === undefined)
      throw new Fault('chain/edge-left', 'this edge has left the registry', { hint: withdrawnHint })
    if (registration.isRenewal) await operator.update(place)
    else await operator.registerEdge(place, signByParent, stake)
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
  process.send!(outcome, () => process.disconnect!())
})
