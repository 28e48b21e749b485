// Keeps the lapsed entries of an open network up to date.

import { isFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import { memoize } from '../../base/memoize.ts'
import type { Liveness, Renewals } from '../../services/chain/follow-renewals.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { withPeer } from '../../services/live-edges.ts'
import type { Network } from '../../services/live-network.ts'
import { askServing } from '../../services/monitoring/outsiders.ts'

const checkMs = 1000
const retryMsMax = 600_000

export function watchRenewals({ log, stack }: EdgeContext, renewals: Renewals, network: Network): void {
  const members = memoize(network.members, all => new Set(all.map(({ peerKey }) => peerKey)))
  const liveness: Liveness = {
    isMember: ({ peerKey }) => members().has(peerKey),
    answers: async edge => (await askServing(withPeer(edge))) !== undefined,
  }
  const repeat = (action: () => Promise<unknown>): void => {
    let pauseMs = checkMs
    const run = async (): Promise<void> => {
      // The follower reports failing endpoints itself.
      if (network.follower.status().fault !== undefined) return
      await action()
      pauseMs = checkMs
    }
    const onError = (err: unknown): void => {
      pauseMs = Math.min(4 * pauseMs, retryMsMax)
      if (isFault(err))
        log.warn({ what: err.message }, 'the renewals of edges could not be read from the chain')
      else log.error({ err }, 'reading the renewals of edges failed because of a bug')
    }
    stack.defer(startInterval(() => pauseMs, run, onError))
  }
  // The search can take hours at some endpoints, and must not delay the known entries.
  repeat(() => renewals.search())
  repeat(async () => (await renewals.update(liveness)) && network.changed())
}
