// What this edge has read from the chain: registered edges, claims to a domain, and the blocks in which a name changed.
//
// Commands take their lists from here, so that they need no old events, and confirm the entries on the chain.

import { edgeApi, listedChangesMax, listedClaimsMax, listedEdgesMax } from '../../base/api/edge.ts'
import type { ResponseOf } from '../../base/api/route.ts'
import { Fault } from '../../base/fault.ts'
import { networkOf } from '../../base/ip-address.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { encodeJson } from '../../edge/json-response.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import { readCheckpoint } from '../../registry-contract/io/checkpoint-file.ts'
import { OpenTeams } from '../../registry-contract/names/open-teams.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import type { Team } from '../../registry-contract/names/team.ts'

const teamsMax = 50

/** Limits on concurrent downloads. A million names keep the disk busy for a second. */
const copiesMax = { all: 8, client: 2 }

function edgesResponse(
  edges: readonly EdgeEntry[],
  lapsed?: ReadonlySet<string>,
): ResponseOf<typeof edgeApi.edges> {
  const rank = ({ peerKey }: EdgeEntry): number => (lapsed?.has(peerKey) ? 1 : 0)
  return {
    edges: edges
      .toSorted((a, b) => rank(a) - rank(b))
      .slice(0, listedEdgesMax)
      .map(({ peerKey, owner, operatorKey, address, ipv6, dnsPort, httpPort, httpsPort, overlayPort }) => ({
        peerKey,
        owner,
        operatorKey,
        dnsPort,
        httpPort,
        httpsPort,
        overlayPort,
        addresses: [address, ipv6].filter(text => text !== ''),
        ...(lapsed?.has(peerKey) && { isLapsed: true }),
      })),
  }
}

export interface RegistryRoutesOptions {
  readonly registry: Pick<Registry, 'edges' | 'claims' | 'labelOf'>
  /** Returns the keys of the lapsed entries in an open network. */
  readonly lapsed?: (() => ReadonlySet<string>) | undefined
  readonly changeBlocks: ChangeBlocks
  readonly team?: () => Team
  /** Path of the stored registry. */
  readonly file: string
  /** Returns a monotonic time in ms. */
  readonly now: () => number
}

export function createRegistryRoutes({
  registry,
  lapsed,
  changeBlocks,
  team,
  file,
  now,
}: RegistryRoutesOptions): Routes {
  const limits = createClientLimits(now)
  /** Client network of each running download. */
  const copies: string[] = []
  async function* copy(bytes: AsyncIterable<Uint8Array>, client: string): AsyncIterable<Uint8Array> {
    copies.push(client)
    try {
      yield* bytes
    } finally {
      copies.splice(copies.indexOf(client), 1)
    }
  }
  // Anybody can ask for these as often as they like, so a request must not cost a look at all entries.
  const edgeList = memoizePair(
    registry.edges,
    () => lapsed?.(),
    (edges, keys) => encodeJson(edgesResponse(edges, keys)),
  )
  const claimsOf = memoize(registry.claims, claims => Map.groupBy(claims, ({ name }) => name))
  return {
    ...serve(edgeApi.registry, ({ client: address }) => {
      const client = networkOf(address, 32)
      const own = copies.filter(one => one === client)
      if (copies.length >= copiesMax.all || own.length >= copiesMax.client)
        throw new Fault('net/limited', 'other edges read the registry now')
      return copy(readCheckpoint(file), client)
    }),
    ...serve(edgeApi.edges, () => edgeList()),
    ...serve(edgeApi.domainClaims, ({ params }) => ({
      claims: (claimsOf().get(params.domain) ?? []).slice(0, listedClaimsMax).flatMap(({ owner, site }) => {
        const label = registry.labelOf(site)
        return label === undefined ? [] : [{ owner, label }]
      }),
    })),
    ...serve(edgeApi.teams, ({ params }) => {
      const teams = team?.()
      return teams instanceof OpenTeams
        ? { teams: teams.teamsNaming(params.account).slice(-teamsMax), changes: teams.changeCount }
        : { teams: [], changes: 0 }
    }),
    ...serve(edgeApi.nameChanges, async ({ params: { label }, client }) => ({
      blocks: await limits.lookUp(client, label, () => changeBlocks.find(label, listedChangesMax)),
    })),
  }
}
