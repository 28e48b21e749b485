// The delegation of an open network, as `inxt doctor`, `inxt status` and the dashboard check it.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import {
  compareDelegation,
  type DelegationCheck,
  parentAtEdges,
  recordLine,
  type SuffixParent,
} from '../checks/delegation.ts'
import type { Candidate } from './choose-name-servers.ts'
import {
  canServe,
  confirmedPlan,
  countWorking,
  delegationOf,
  findWorking,
  planDelegation,
  unregisteredGlue,
} from './plan-delegation.ts'
import { answersFor, filter } from './probe-name-servers.ts'
import { readCandidates } from './read-candidates.ts'

interface OpenCheck {
  readonly suffix: string
  /** Undefined if it could not be opened. */
  readonly chain: Parameters<typeof readCandidates>[0] | undefined
  readonly registered: readonly RegisteredEdge[]
  /** Addresses that the edges list in DNS. They count if no query from this machine is answered. */
  readonly serving: readonly string[]
  readonly roots: readonly string[]
}

export async function checkOpenDelegation(
  parent: SuffixParent,
  { suffix, chain, registered, serving, roots }: OpenCheck,
): Promise<DelegationCheck> {
  if (parentAtEdges(suffix, registered, parent)) return compareDelegation(suffix, registered, parent, serving)
  const present = delegationOf(suffix, parent)
  const workingOf = async (candidates: readonly Candidate[]): Promise<Candidate[]> => {
    const probed = await findWorking(present, candidates)
    return probed.length > 0
      ? probed
      : candidates.filter(edge => canServe(edge) && serving.includes(edge.address))
  }
  let working = await workingOf(registered.map(withoutAge))
  // The ages may cost many requests to the endpoint, and matter only for the choice of new name servers.
  if (chain && parent.kind !== 'unclear' && planDelegation(present, working).add.length > 0) {
    const aged = await readCandidates(chain, present.servers).catch(withoutFault)
    if (aged !== undefined) working = await workingOf(aged)
  }
  const { add, remove } = await confirmedPlan(present, working)
  const changes = { missing: add.map(recordLine), outdated: remove.map(recordLine) }
  if (parent.kind === 'unclear') return { ...changes, unclear: parent.why }
  const workingCount = countWorking(
    present,
    working.map(({ address }) => address),
  )
  if (workingCount > 0) return { ...changes, workingCount, isCutOff: false }
  const left = unregisteredGlue(
    present,
    registered.flatMap(edge => edge.addresses),
    roots,
  )
  const leftServers = await filter(left, address => answersFor(present, address))
  return { ...changes, workingCount, leftServers, isCutOff: leftServers.length === 0 }
}

function withoutAge(edge: RegisteredEdge, entry: number): Candidate {
  return { ...edge, address: edge.addresses[0] ?? '', entry, isLongServing: false }
}
