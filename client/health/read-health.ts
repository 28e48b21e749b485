// Reads the health of origins, records, services and applications from the first edge that knows it.

import { isEdgeFailure } from '../../base/api/response.ts'
import { isFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { allSites, type GrantHolder, healthRoot } from '../../registry-contract/signed/upload-grant.ts'
import { healthApi, type TargetHealth } from '../../services/health/api/health.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { labelOf, openWayToEdges, type SignedRequest } from '../operations/signed-request.ts'

export interface HealthFilter {
  /** Site name without the suffix. */
  readonly site?: string | undefined
  readonly domain?: string | undefined
}

export interface HealthRequest extends SignedRequest, HealthFilter {}

/** What `openWayToEdges` returns. */
export interface HealthWay {
  readonly wallet: Signer
  readonly edges: readonly EdgeEndpoint[]
  readonly holder: GrantHolder | undefined
}

/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000
const timeoutMs = 5000

/**
 * Returns the health of the origins, records, services and applications that the signer may see, failing ones first.
 * Faults: access/denied, net/*, and edge/failed if the edges are too old.
 */
export async function readHealth(request: HealthRequest): Promise<readonly TargetHealth[]> {
  const site = request.site === undefined ? undefined : await labelOf(request.site)
  await using stack = new AsyncDisposableStack()
  const read = await openHealthReader(await openWayToEdges(request, stack))
  return await read({ site, domain: request.domain })
}

/** Asks the wallet once. The result can be called for ten minutes, and has the Faults of `readHealth`. */
export async function openHealthReader({ wallet, edges, holder }: HealthWay) {
  const terms = { name: allSites, root: healthRoot, untilAt: Date.now() + grantMs, holder }
  const authorization = await signedGrant(wallet, terms)
  return (query: HealthFilter = {}): Promise<readonly TargetHealth[]> =>
    askEdges(edges, edge => callEdge(edge, healthApi.list, { query, authorization, timeoutMs }))
}

/** Needs no wallet. Faults as `readHealth`. */
export function readDomainHealth(edges: readonly EdgeEndpoint[], domain: string) {
  return askEdges(edges, edge => callEdge(edge, healthApi.ofDomain, { params: { domain }, timeoutMs }))
}

/** Picks the servers of one record. An ALIAS has one for each address of its target. */
export function healthOfRecord(
  all: readonly TargetHealth[],
  domain: string,
  { name, type, data, check }: { name: string; type: string; data: string; check?: string | undefined },
): TargetHealth[] {
  const host = name === '@' ? domain : `${name}.${domain}`
  return all.filter(
    one => one.name === host && one.check === check && (type === 'ALIAS' || one.target === data),
  )
}

async function askEdges(
  edges: readonly EdgeEndpoint[],
  ask: (edge: EdgeEndpoint) => Promise<{ readonly targets: readonly TargetHealth[] }>,
): Promise<readonly TargetHealth[]> {
  const isPassedOver = (error: unknown): boolean => isEdgeFailure(error) || !isFault(error, 'access/denied')
  return (await askInTurn(edges, ask, isPassedOver)).targets
}
