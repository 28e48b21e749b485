// The edges whose addresses an owner signs: the registered ones, with information on which are near each other.
//
// The list comes from the chain alone, because a single edge could invent addresses. Proximity is only a preference,
// so it comes from the edges, which know their round trips.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { createMeter } from '../../base/meter.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { followChain } from '../../registry-contract/io/follow-chain.ts'
import { listEdges, withoutAbandoned } from '../edges/registry-from-edges.ts'
import { edgeReports } from '../edges/status.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** An entry of the file that `inxt domain zone sign --edges` reads. */
export interface ListedAddress {
  readonly ipv4?: string | undefined
  readonly ipv6?: string | undefined
  /** Key of the registry entry. Absent in a private network. */
  readonly key?: string
  /** The address by which the owner's file names the edge. */
  readonly listed?: string | undefined
  /** Absent if the edge does not serve HTTPS. */
  readonly httpsPort?: number | undefined
  /** Indices into the list, nearest edge first. */
  readonly near?: readonly number[] | undefined
}

const levelDeadlineMs = 60_000

/** Sorted by address, so that the same edges give the same list. Faults: chain/*. */
export async function registeredEdges(
  chain: OpenChain,
  live: readonly NetworkEdge[],
): Promise<ListedAddress[]> {
  const { endpoints, addresses } = chain
  const entries = isPrivateNetwork(addresses) ? [] : await listEdges(chain)
  const counted = await withoutAbandoned(entries)
  const abandoned = new Set(entries.flatMap(edge => (counted.includes(edge) ? [] : edge.peerKey)))
  const listed = (await readRegistry(endpoints, addresses)).filter(({ key = '' }) => !abandoned.has(key))
  const indices = new Map(listed.map(({ ipv4 }, index) => [ipv4, index]))
  const near = new Map<number, number[]>()
  for (const { status } of await edgeReports({ edges: live })) {
    const [self, ...others] = status?.members ?? []
    const own = self && indices.get(self.host)
    if (own === undefined) continue
    const rttMs = ({ rttMs }: EdgeStatus['members'][number]): number =>
      rttMs.predicted ?? rttMs.measured ?? Number.POSITIVE_INFINITY
    const ranked = others.toSorted((a, b) => rttMs(a) - rttMs(b)).map(({ host }) => indices.get(host))
    near.set(
      own,
      ranked.filter(index => index !== undefined),
    )
  }
  return listed.map((edge, index) => ({ ...edge, ...(near.has(index) && { near: near.get(index)! }) }))
}

async function readRegistry(
  rpc: OpenChain['endpoints'],
  addresses: OpenChain['addresses'],
): Promise<ListedAddress[]> {
  const follower = await followChain({ rpc, addresses, meter: createMeter() })
  try {
    await follower.caughtUp(levelDeadlineMs)
    const active = follower.registry.edges().filter(({ withdrawableAt }) => withdrawableAt === 0)
    const listed = active.map(({ address, ipv6, httpsPort, peerKey }) => ({
      ...(address && { ipv4: address }),
      ...(address && !isPrivateNetwork(addresses) && { key: peerKey }),
      ...(ipv6 && { ipv6 }),
      ...(httpsPort && { httpsPort }),
    }))
    const key = ({ ipv4, ipv6 }: ListedAddress): string => `${ipv4} ${ipv6}`
    return listed.filter(({ ipv4, ipv6 }) => ipv4 ?? ipv6).sort((a, b) => (key(a) < key(b) ? -1 : 1))
  } finally {
    await follower.stop()
  }
}
