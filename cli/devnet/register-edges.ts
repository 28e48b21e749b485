// Registers the new edges of a devnet before they start. Each of them would otherwise start a process of its own for
// that, which takes a quarter of the CPU time of its start.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { createEdgeTransactions } from '../../registry-contract/io/wallet/edge-transactions.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { DevnetPlan } from './plan.ts'

/** An edge updates its entry itself, and tries again what the chain refuses here. */
export async function registerEdges(plan: DevnetPlan, url: string): Promise<void> {
  const { dnsPort, httpPort, httpsPort, overlayPort } = plan
  const addresses = (await readAddresses(plan.addressesFile))!
  const rpc = createRpc({ url })
  const registering = plan.members.map(async ({ folder, address, number }) => {
    await mkdir(folder, { recursive: true })
    const { publicKey, sign } = await openIdentity(join(folder, 'identity.pem'))
    const key = { mnemonic: devnetMnemonic, account: number }
    const wallet = await createWallet({ rpc, chainId: devnetChainId, key })
    const { edgeState, registerEdge } = createEdgeTransactions({ wallet, addresses })
    const peerKey = `0x${toHex(publicKey)}`
    if ((await edgeState(peerKey)).owner !== undefined) return
    await registerEdge({ peerKey, address, dnsPort, httpPort, httpsPort, overlayPort }, sign)
  })
  const outcomes = await Promise.allSettled(registering)
  await rpc.close()
  for (const outcome of outcomes)
    if (outcome.status === 'rejected' && !isFault(outcome.reason)) throw outcome.reason
}
