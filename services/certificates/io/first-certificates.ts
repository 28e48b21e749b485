// Copies the certificates of a private network that an edge lacks at its start. It would otherwise order those for
// which it is responsible a second time, and make their first visitors wait.

import * as v from 'valibot'
import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Adoption } from '../../../edge/acme/certificate-manager.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'

interface Sources {
  readonly hostsFor: (peer: PeerId) => string[]
  readonly adopt: (host: string, edge: LiveEdge) => Promise<Adoption>
  /** Whether this edge is still fetching the zones, from which it learns its hosts. */
  readonly lacksZones: () => boolean
}

/** After this time without a new certificate, the rest is left to handshakes and offers. */
const stalledMs = 15_000
const hostsMax = 20_000
const parallelMax = 16
const askedMax = 2

/** Returns a function that says whether this edge is still copying. */
export function copyFirstCertificates(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  network: Network,
  { hostsFor, adopt, lacksZones }: Sources,
): () => boolean {
  const { peer: self, channel } = network.overlay
  const isRegistered = (peer: PeerId): boolean => network.registered().some(edge => edge.peer === peer)
  const ask = openJsonRequests(channel, log, {
    name: 'certificate-hosts',
    request: v.object({}),
    response: v.array(v.string()),
    bytesMax: 256 * hostsMax + 2,
    timeoutMs: 5000,
    answer(_, from) {
      if (isRegistered(from)) return hostsFor(from).slice(0, hostsMax)
      throw new Fault('certificate/refused', 'the edge that asks is not registered')
    },
  })
  let isCopying = network.registered().some(({ peer }) => peer !== self)
  let progressAt = realClock.now()
  const isStalled = (): boolean => realClock.now() >= progressAt + stalledMs
  const hasCopied = async (edge: LiveEdge): Promise<boolean> => {
    const copies = await mapConcurrently(await ask(edge.peer, {}), parallelMax, async host => {
      const adoption = isStalled() ? undefined : await adopt(host, edge).catch(withoutFault)
      if (adoption === 'taken') progressAt = realClock.now()
      return adoption === 'taken' || adoption === 'held'
    })
    return copies.every(Boolean)
  }
  const turn = async (): Promise<void> => {
    if (!isCopying) return stop()
    if (!isRegistered(self) || lacksZones()) return void (progressAt = realClock.now())
    const others = network.liveEdges().filter(({ peer }) => peer !== self)
    let isComplete = others.length > 0
    for (const edge of network.nearest(others, askedMax))
      if (!(await hasCopied(edge).catch(withoutFault))) isComplete = false
    isCopying = !isComplete && !isStalled()
  }
  const stop = startInterval(500, turn, err => {
    isCopying = false
    log.error({ err }, 'copying certificates failed because of a bug')
  })
  stack.defer(stop)
  return () => isCopying
}
