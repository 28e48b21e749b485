// Carries out the orders of a devnet, in the main thread of one of its edges.

import type { InjectedFault, Order } from '../ipc-message.ts'
import { compareDistances } from './compare-distances.ts'
import { corruptBlocks } from './corrupt-blocks.ts'
import { cutOffChain } from './cut-off-chain.ts'
import { delayGossip } from './delay-gossip.ts'
import { pardon } from './pardon.ts'

let repair: (() => void) | undefined

export function obey(order: Order): void {
  if ('pardon' in order) pardon(order.pardon)
  else {
    repair?.()
    repair = order.inject === null ? undefined : inject(order.inject)
  }
}

/** Returns a function that ends the fault. */
function inject(fault: InjectedFault): () => void {
  if (fault.kind === 'delay') return delayGossip(fault)
  if (fault.kind === 'far-holders') {
    const repairs = [delayGossip(fault), compareDistances()]
    return () => {
      for (const end of repairs) end()
    }
  }
  return fault.kind === 'no-chain' ? cutOffChain(fault.rpc) : corruptBlocks()
}
