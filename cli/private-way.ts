// Opens what a command needs to show a grant of its wallet to all edges, over the encrypted channel.

import { PrivateEdges } from '../client/io/private-edges.ts'
import { type AccountOptions, findEdges, openChainFor } from './open-chain.ts'
import { printWarning } from './terminal.ts'

/** The way is open until `stack` is disposed. Faults: config/*, chain/*, wallet/*. */
export async function openPrivateWay(options: AccountOptions, stack: AsyncDisposableStack) {
  const { edges } = await findEdges(options)
  const chain = stack.use(await openChainFor(options))
  const wallet = await chain.openWallet()
  const channel = stack.use(await PrivateEdges.open(chain))
  return { wallet, ...(await channel.wayTo(edges, printWarning)) }
}
