// Warns a publisher whose URLs do not resolve, because the parent zone does not lead to the edges.

import { isPublicName } from '../../base/name-server-pair.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { agreedServing } from '../checks/named-edges.ts'
import { type EdgeReport, hasProblem } from '../edges/status.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

interface WarningRequest {
  readonly network: Network
  readonly onWarning?: ((text: string) => void) | undefined
}

/** An edge first checks the delegation 30 s after its start, and the look-up takes time too. */
const uncheckedMs = 60_000
const timeoutMs = 2000
const askedMax = 2

function warningText(suffix: string): string {
  return (
    `At the last check, ${suffix} was not delegated to the edges. Its URLs do not resolve until the ` +
    'parent zone has the records from `inxt network delegation`.'
  )
}

/** The edges of a private network watch its delegation. That of a custom domain never counts as failing. */
export function warnIfUndelegated(
  reports: readonly EdgeReport[],
  { network, onWarning }: WarningRequest,
): void {
  if (!isEdgeUrls(network.rpc)) return
  const problems = reports.flatMap(({ status }) => status?.problems ?? [])
  if (problems.some(({ kind, isFailing }) => kind === 'delegation' && isFailing))
    onWarning?.(warningText(network.suffix))
}

/** Asks for a look-up if all edges have only just started, so that none can report the delegation yet. */
export async function checkNewNetwork(
  reports: readonly EdgeReport[],
  { network, onWarning }: WarningRequest,
  isUndelegated = lookUpSuffix,
): Promise<void> {
  const mayHaveChecked = reports.some(
    ({ status }) =>
      status && (Date.now() - status.startedAt > uncheckedMs || hasProblem(status, 'delegation')),
  )
  const live = reports.find(({ status }) => status !== undefined)
  if (mayHaveChecked || live === undefined || onWarning === undefined) return
  if (await isUndelegated(network, live.edge)) onWarning(warningText(network.suffix))
}

async function lookUpSuffix({ suffix, edges }: Network, asked: NetworkEdge): Promise<boolean> {
  const { isDelegable, isResolvedInternally } = await import('../checks/delegation.ts')
  if (!isDelegable(suffix, edges)) return false
  const { parentFromEdge } = await import('../io/edge-dns.ts')
  const parent = await parentFromEdge(asked, suffix, timeoutMs)
  if (parent?.kind !== 'undelegated') return false
  const addresses = edges.map(({ address }) => address)
  return !(await isResolvedInternally(suffix, parent, addresses))
}

/** Warns while fewer than two name servers of an open network work, also before its edges have noticed that. */
export async function checkOpenNetwork(
  reports: readonly EdgeReport[],
  { network: { suffix, edges }, onWarning }: WarningRequest,
  readParent = parentAt,
): Promise<void> {
  if (onWarning === undefined || !isPublicName(suffix) || !edges.some(({ dnsPort }) => dnsPort === 53)) return
  const { isResolvedInternally, tooFewText } = await import('../checks/delegation.ts')
  const { countWorking, delegationOf } = await import('../delegation/plan-delegation.ts')
  const live = reports.filter(({ status }) => status !== undefined)
  const told = await Promise.all(live.slice(0, askedMax).map(({ edge }) => readParent(edge, suffix)))
  const parents = told.filter(parent => parent !== undefined)
  // An edge that this machine cannot reach may work for others.
  const working = [
    ...agreedServing(live.map(({ status }) => status)),
    ...live.map(({ edge }) => edge.address),
  ]
  if (parents[0] !== undefined && (await isResolvedInternally(suffix, parents[0], working))) return
  const counts = parents.map(parent => countWorking(delegationOf(suffix, parent), working))
  const reported = live.flatMap(
    ({ status }) => status!.problems.find(({ kind }) => kind === 'delegation') ?? [],
  )
  // The edges have queried the name servers, and also know of a closed port. One stranger's word is not enough.
  const isMost = (count: number): boolean => 2 * count > live.length
  const count = Math.min(
    counts.length === 0 ? 2 : Math.max(...counts),
    isMost(reported.filter(({ isFailing }) => isFailing).length) ? 0 : isMost(reported.length) ? 1 : 2,
  )
  if (count >= 2) return
  const effect = count === 0 ? 'Visitors cannot find this site' : 'Visitors lose this site if that one fails'
  onWarning(
    `At the last check, ${tooFewText(suffix, count)}. ${effect}. \`inxt doctor\` shows what must change.`,
  )
}

async function parentAt(edge: NetworkEdge, suffix: string): Promise<LookupResult | undefined> {
  const { parentFromEdge } = await import('../io/edge-dns.ts')
  return await parentFromEdge(edge, suffix, timeoutMs)
}
