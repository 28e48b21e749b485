// What `inxt doctor` says about the edges that a site or a domain of an open network admits.

import { SentFault } from '../../base/api/response.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { askForAdmittedLists, findingOf, firstAnswerOf } from '../edges/dwindling-edges.ts'
import type { NetworkCheckOptions } from './check-network.ts'
import {
  type CheckResult,
  type Checks,
  notApplicable,
  notChecked,
  nothingFound,
  orElse,
  warning,
} from './check-result.ts'
import { visitorsFail } from './verdict.ts'

export async function checkAdmission(
  edges: readonly EdgeEndpoint[],
  name: string,
  ask = askForAdmittedLists,
): Promise<Checks> {
  const sent: SentFault[] = []
  const answer = await firstAnswerOf(edges, edge =>
    ask(edge, name).catch(error => {
      if (error instanceof SentFault) sent.push(error)
      throw error
    }),
  )
  if (answer === undefined) {
    const [error] = sent
    const cause = error === undefined ? '' : ` (${error.message})`
    return [notChecked('admission', `no edge says which edges ${name} admits${cause}`)]
  }
  const results = answer.lists
    .flatMap(list => findingOf(list) ?? [])
    .map(({ level, what, hint }) => (level === 'none' ? visitorsFail : warning)('admission', what, hint))
  return orElse(results, nothingFound)
}

/** A zone without edges comes first, and its hint replaces those of the DNS failures that follow from it. */
export async function withAdmittedEdges(
  { network }: NetworkCheckOptions,
  name: string,
  checks: readonly CheckResult[],
): Promise<CheckResult[]> {
  const own: readonly CheckResult[] = isEdgeUrls(network.rpc)
    ? notApplicable
    : await checkAdmission(network.edges, name)
  const cause = own.find(({ state }) => state === 'failed')
  if (cause === undefined) return [...checks, ...own]
  const follows = ({ name, state }: CheckResult): boolean => name === 'name servers' && state === 'failed'
  return [...own, ...checks.map(one => (follows(one) ? { ...one, hint: cause.hint } : one))]
}
