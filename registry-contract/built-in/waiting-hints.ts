// What to do while changes wait for another edge. Only an edge that nobody hears is named for removal.

import type { ChainPeer } from './blocks.ts'
import { addressList, type Obstacle } from './split.ts'

export function blockedPath(from: string, to: ChainPeer): Obstacle {
  return {
    what: `${from} and ${to.address} both run, but ${from} does not reach ${to.address}`,
    hint: `If this persists, open TCP port ${to.httpPort} of ${to.address} for ${from}, and check edge.address there.`,
  }
}

/** `hasHeard` says whether this edge has reached the sequencer since its own start. */
export function absentSequencerHint(
  own: string,
  sequencer: string,
  edgeCount: number,
  hasHeard: boolean,
): string {
  const failover = `\`inxt network take-over${hasHeard ? '' : ` --without ${sequencer}`}\` on ${own}`
  return hasHeard && edgeCount >= 3
    ? `Start it again. Another edge takes over when none has reached it for a minute. If none does, run ${failover}.`
    : `Start it again. If it is permanently lost, run ${failover}.`
}

/** A failover needs the silent witnesses too. They may be healthy, while this edge is the one that is cut off. */
export function absentEdgesHint(own: string, sequencer: string, witnesses: readonly ChainPeer[]): string {
  const failover = `\`inxt network take-over --without ${sequencer},${addressList(witnesses, ',')}\``
  return (
    `No answer comes from ${addressList(witnesses)} either. Check the connection of ${own}, and start ` +
    `these edges. If all their servers are permanently lost, run ${failover} on ${own}.`
  )
}

/** Two silent witnesses may be healthy and have taken over. Their removal would then make two networks. */
export function absentWitnesses(own: string, witnesses: readonly ChainPeer[]): Obstacle {
  const list = addressList(witnesses)
  return {
    what: `no second edge answers (${list})`,
    hint:
      witnesses.length === 1
        ? `Start that edge. If its server is permanently lost, run \`inxt network remove ${list}\` on ${own}.`
        : `Check the connection of ${own}, and start one of these edges. If all their servers are ` +
          'permanently lost, follow "A lost server" in the manual.',
  }
}
