// Samples the network link of this machine in the background, so that requests count nothing.

import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { Shell } from '../../base/io/shell.ts'
import { LinkLoad, linkSampleMs } from '../../resolver/selection/link-load.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Problems } from '../../services/health/problems.ts'
import type { Network } from '../../services/live-network.ts'
import { readConnections } from './read-connections.ts'
import { type LinkCounters, readLinkCounters } from './read-link.ts'
import type { Allowance } from './watch-allowance.ts'

export function watchLink(
  { log, stack, settings }: EdgeContext,
  network: Pick<Network, 'overlay' | 'registered'>,
  problems: Problems,
  allowance?: Allowance,
): LinkLoad {
  const link = new LinkLoad()
  const address = settings['edge.address']
  const edgeOf = (peer: string) => network.registered().find(edge => edge.peer === peer)
  network.overlay.onPing((peer, rttMs) => link.notePing(peer, rttMs, realClock.now()))
  const shell = new Shell(output => new Error(output))
  stack.defer(() => shell.close())
  let last: (LinkCounters & { readonly at: number }) | undefined
  const sample = async (): Promise<void> => {
    const [before, counters, at] = [last, await readLinkCounters(address), realClock.now()]
    last = counters && { ...counters, at }
    if (counters !== undefined) allowance?.sample(counters, new Date())
    if (last === undefined || before?.name !== last.name) return
    const bytes = Math.max(0, last.bytes - before.bytes)
    const retransmitted = last.retransmitted - before.retransmitted
    const rates = {
      bytesPerS: (1000 * bytes) / (at - before.at),
      lossShare: retransmitted / Math.max(1, retransmitted + last.segments - before.segments),
    }
    await link.sample(rates, peers => readConnections(shell, peers.map(edgeOf)), at)
    problems.set('link', link.problem)
  }
  stack.defer(startInterval(linkSampleMs, sample, err => log.error({ err }, 'measuring the link failed')))
  return link
}
