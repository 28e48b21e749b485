// Checks DNS answers of other edges: a site without a zone of its own has the addresses of registered edges only.
//
// Edges learn of a registration at different times, so an unknown address proves nothing at first. It does if the edge
// still answers with unknown addresses later. Addresses that were registered before remain valid, because an edge may
// lag behind the chain.

import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { addressText } from '../../base/ip-address.ts'
import { integerBelow } from '../../base/random.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'

export interface AnswerCheck {
  /** Whether the answer is proved to be wrong. */
  isWrong(edge: PeerId, addresses: readonly string[], registered: ReadonlySet<string>, now: number): boolean
  /** Whether the edge has answered with an unknown address, and should be queried again. */
  isDoubted(edge: PeerId): boolean
}

/** Longer than an edge takes to learn of a new block. */
const provenMs = 20_000
/** An unknown address that is not repeated was a mistake. */
const forgottenMs = 120_000
const addressesPerEdgeMax = 16

export function createAnswerCheck(): AnswerCheck {
  /** Holds the unknown addresses in the answers of each edge, with the time of their first appearance. */
  const doubts = new Map<PeerId, Map<string, number>>()
  return {
    isWrong(edge, addresses, registered, now) {
      const before = [...(doubts.get(edge) ?? [])].filter(([address]) => !registered.has(address))
      const unknown = new Map(
        addresses.filter(address => !registered.has(address)).map(address => [address, now]),
      )
      for (const [address, since] of before) if (now - since < forgottenMs) unknown.set(address, since)
      if (unknown.size === 0) doubts.delete(edge)
      else doubts.set(edge, new Map([...unknown].slice(0, addressesPerEdgeMax)))
      const isUnknown = addresses.some(address => unknown.has(address))
      return isUnknown && [...unknown.values()].some(since => now - since >= provenMs)
    },
    isDoubted: edge => doubts.has(edge),
  }
}

const timeoutMs = 3000
/** Number of names scanned to pick one for a query. */
const namesMax = 1000
const addressesMax = 100_000

export interface AnswerAudit extends Pick<AnswerCheck, 'isDoubted'> {
  /** Asks the edge for a site. Resolves to whether a wrong answer is proved. */
  run(edge: LiveEdge): Promise<boolean>
}

export function createAnswerAudit(
  { settings }: EdgeContext,
  { follower, standing }: Pick<Network, 'follower' | 'standing'>,
): AnswerAudit {
  const { isWrong, isDoubted } = createAnswerCheck()
  const registered = new Set<string>()
  const someName = (): string | undefined => {
    const labels: string[] = []
    for (const { label, zonehash, contenthash } of follower.registry.names()) {
      if (zonehash === '0x' && contenthash !== '0x') labels.push(label)
      if (labels.length === namesMax) break
    }
    return labels[integerBelow(realRandom, Math.max(1, labels.length))]
  }
  const run: AnswerAudit['run'] = async ({ peer, address: server, dnsPort: port }) => {
    const label = someName()
    // With outdated data this edge cannot judge others.
    if (label === undefined || port === 0 || !follower.status().healthy || !standing.isCurrent) return false
    const name = `${label}.${settings['edge.suffix']}`
    const response = await queryDns({ server, port, name, type: types.A, timeoutMs }).catch(withoutFault)
    if (response === undefined) return false
    if (registered.size > addressesMax) registered.clear()
    for (const { address } of follower.registry.edges()) registered.add(address)
    const addresses = response.answers.flatMap(({ data }) =>
      data.kind === 'address' ? [addressText(data.bytes)] : [],
    )
    return isWrong(peer, addresses, registered, realClock.now())
  }
  return { run, isDoubted }
}
