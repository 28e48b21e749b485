// Connects the copying of certificates to a new edge (first-certificates.ts) with the channel between edges.

import * as v from 'valibot'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Adoption } from '../../../edge/acme/certificate-manager.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import { UnknownServiceFault } from '../../../overlay/io/peer-channel.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import { FirstCertificates } from '../first-certificates.ts'

interface Sources {
  readonly hostsFor: (peer: PeerId) => string[]
  readonly adopt: (host: string, edge: LiveEdge) => Promise<Adoption>
  readonly lacksZones: () => boolean
}

const hostsMax = 4000

/** Returns a function that says whether this edge is still copying. */
export function openFirstCertificates(
  { settings, log, stack }: EdgeContext,
  network: Network,
  { hostsFor, adopt, lacksZones }: Sources,
): () => boolean {
  const isSelf = ({ peer }: LiveEdge): boolean => peer === network.overlay.peer
  const ask = openJsonRequests(network.overlay.channel, log, {
    name: 'certificate-hosts',
    request: v.object({}),
    response: v.array(v.string()),
    bytesMax: 256 * hostsMax + 2,
    timeoutMs: 5000,
    // Half of the quota is left for handshakes.
    answer: (_, from) =>
      hostsFor(from).slice(0, Math.min(hostsMax, settings['certificates.sharesPerPeerPerHour'] / 2)),
  })
  if (network.registered().length === 0 || network.registered().some(isSelf)) return () => false
  const first = new FirstCertificates({
    others: () => network.liveEdges().filter(edge => !isSelf(edge)),
    mustWait: () => !network.registered().some(isSelf) || lacksZones(),
    hostsAt: ({ peer }) =>
      ask(peer, {}).catch(error => (error instanceof UnknownServiceFault ? [] : Promise.reject(error))),
    adopt,
    now: realClock.now,
  })
  const onBug = (err: unknown): void => log.error({ err }, 'copying certificates failed because of a bug')
  const turn = async (): Promise<void> => (first.isRunning ? first.turn() : stop())
  const stop = startInterval(500, turn, onBug)
  stack.defer(stop)
  return () => first.isRunning
}
