// Makes the distance the only difference that this edge sees between the holders of a site.
//
// An edge also weighs their load and their recent speed, and asks a second holder when the first is slow. In a devnet,
// these only show which process has had the CPU, and they can outweigh a simulated distance.

import { ProviderStats } from '../../../content/fetch/provider-stats.ts'

/** Long enough for a busy machine, and shorter than the timeout of a visit. */
const patientHedgeMs = 4000

export function compareDistances(): () => void {
  const { order, hedgeMs } = ProviderStats.prototype
  const withoutHistory = new ProviderStats({ banMs: 0, hedgeMs: patientHedgeMs })
  ProviderStats.prototype.order = function (this: ProviderStats, providers, now, bytes) {
    // The edge's own statistics still leave out the holders that have sent wrong bytes.
    const usable = order.call(this, providers, now, bytes).map(provider => ({ ...provider, trust: 1 }))
    return order.call(withoutHistory, usable, now, bytes)
  }
  ProviderStats.prototype.hedgeMs = () => patientHedgeMs
  return () => {
    Object.assign(ProviderStats.prototype, { order, hedgeMs })
  }
}
