// Warns a publisher whose URLs do not resolve, because the suffix of a private network is not delegated.

import { type EdgeReport, hasProblem } from '../edges/status.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

interface WarningRequest {
  readonly network: Network
  readonly onWarning?: ((text: string) => void) | undefined
}

/** An edge first checks the delegation 30 s after its start, and the look-up takes time too. */
const uncheckedMs = 60_000
const timeoutMs = 2000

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
