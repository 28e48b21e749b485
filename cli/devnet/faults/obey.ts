// Carries out the orders of a devnet, in the main thread of one of its edges.

import type { InjectedFault, Order } from '../ipc-message.ts'
import { corruptBlocks } from './corrupt-blocks.ts'
import { cutOffChain } from './cut-off-chain.ts'
import { delayGossip } from './delay-gossip.ts'

let repair: (() => void) | undefined

export function obey(order: Order): void {
  repair?.()
  repair = order.inject === null ? undefined : inject(order.inject)
}

/** Returns a function that ends the fault. */
function inject(fault: InjectedFault): () => void {
  if (fault.kind === 'delay') return delayGossip(fault)
  return fault.kind === 'no-chain' ? cutOffChain(fault.rpc) : corruptBlocks()
}
