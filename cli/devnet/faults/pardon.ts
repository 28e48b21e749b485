// Makes this edge forget that another one has sent wrong data. It would otherwise exclude that edge for ten minutes.

import { ProviderStats } from '../../../content/fetch/provider-stats.ts'
import { LocalEvidence } from '../../../overlay/reputation/own-experience.ts'

/** The edge calls `peers` before it publishes its reports, and `order` before it fetches a block. */
const pending = [
  forgetBefore(LocalEvidence.prototype, 'peers'),
  forgetBefore(ProviderStats.prototype, 'order'),
]

export function pardon(peer: string): void {
  for (const peers of pending) peers.add(peer)
}

/** Returns the peers to forget at the next call of `method`, which is the only way to reach the edge's instance. */
function forgetBefore<Memory extends { forgetWrongData(peer: string): void }>(
  prototype: Memory,
  method: keyof Memory,
): Set<string> {
  const peers = new Set<string>()
  const real = prototype[method] as (...input: unknown[]) => unknown
  Object.assign(prototype, {
    [method](this: Memory, ...input: unknown[]) {
      for (const peer of peers) this.forgetWrongData(peer)
      peers.clear()
      return real.apply(this, input)
    },
  })
  return peers
}
