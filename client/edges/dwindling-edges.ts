// Warns an owner whose chosen edges are disappearing. One rule holds for admitted and for paid edges: half of them, or
// more, have left, lapsed or are down.

import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint, endpointOf } from '../../base/io/edge-client.ts'
import { counted } from '../../base/text/counted.ts'
import { type AdmittedList, admittedEdgeApi } from '../../services/domains/api/admitted-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { listEdges } from './registry-from-edges.ts'

export interface EdgeFinding {
  /** Undefined for the paid edges. */
  readonly zone?: string
  /** `none`: no edge is left. `advice`: visitors are not affected. */
  readonly level: 'none' | 'few' | 'advice'
  readonly what: string
  readonly hint: string
}

const askedMax = 4
const namedMax = 4
const timeoutMs = 2000
const reasons = { left: 'has left', down: 'is down', moved: 'has moved' }

export const findingText = ({ what, hint }: EdgeFinding): string =>
  `${what[0]!.toUpperCase()}${what.slice(1)}. ${hint}`

/** `whose` completes "the edges that …". Returns undefined while most of them work. */
export function dwindling(
  { count, gone }: Pick<AdmittedList, 'count' | 'gone'>,
  whose: string,
): Pick<EdgeFinding, 'level' | 'what'> | undefined {
  if (gone.length === 0 || 2 * gone.length < count) return undefined
  const named = gone.slice(0, namedMax).map(({ edge, why }) => `${edge} ${reasons[why]}`)
  const causes = `${named.join(', ')}${gone.length > namedMax ? `, and ${gone.length - namedMax} more` : ''}`
  const left = count - gone.length
  if (left <= 0) return { level: 'none', what: `none of the edges that ${whose} is left: ${causes}` }
  const what = `only ${left} of the ${count} edges that ${whose} ${left === 1 ? 'is' : 'are'} left: ${causes}`
  return { level: 'few', what }
}

export function findingOf(list: AdmittedList): EdgeFinding | undefined {
  const { zone, isFile, gone, site } = list
  if (site !== undefined) return findingOfSite(list)
  const again = isFile ? 'Run `inxt domain zone publish` again' : `Run \`inxt domain dns sign ${zone}\``
  const moved = gone.find(({ why }) => why === 'moved')
  const few = dwindling(list, `${zone} admits`)
  if (few !== undefined) {
    const others = isFile
      ? `${again}, and name others if you use --edges.`
      : `Admit others: inxt domain dns sign ${zone} --edges LIST`
    return { zone, ...few, hint: moved ? `${again} to sign the new address.` : others }
  }
  if (moved !== undefined) {
    const what = `the edge ${moved.edge} that ${zone} admits has moved, and gets no visitors`
    return { zone, level: 'few', what, hint: `${again} to sign its new address.` }
  }
  if (!list.hasAddresses) return undefined
  const what = `the zone ${zone} admits edges by their addresses, and so whoever gets one of these later`
  return { zone, level: 'advice', what, hint: `${again} to update the list.` }
}

function findingOfSite(list: AdmittedList): EdgeFinding | undefined {
  const { zone, site, count } = list
  const few = dwindling(list, `${zone} trusts`)
  if (few !== undefined) return { zone, ...few, hint: `Choose others: inxt trust ${zone} --edges LIST` }
  return site === 'inherited' ? inheritedFinding(zone, count) : undefined
}

export const inheritedFinding = (name: string, count: number): EdgeFinding => ({
  zone: name,
  level: 'advice',
  what:
    `the site ${name} has no list of trusted edges, so it trusts the ${counted(count, 'edge')} that the network had ` +
    'at its upgrade. Every edge until then may have its secrets and keys',
  hint: `Choose edges with \`inxt trust ${name} --edges LIST\`, and then renew its secrets and passwords.`,
})

export const askForAdmittedLists = (edge: EdgeEndpoint, name: string) =>
  callEdge(edge, admittedEdgeApi.lists, { query: { name }, timeoutMs })

/** `name` is a domain or a site of an open network. */
export async function readAdmittedLists(
  edges: readonly EdgeEndpoint[],
  name: string,
): Promise<readonly AdmittedList[]> {
  const answer = await firstAnswerOf(edges, edge => askForAdmittedLists(edge, name))
  return answer?.lists ?? []
}

export async function admissionFindings(
  edges: readonly EdgeEndpoint[],
  name: string,
): Promise<EdgeFinding[]> {
  return (await readAdmittedLists(edges, name)).flatMap(list => findingOf(list) ?? [])
}

/** The edges of a profile may have left long ago, so the registry comes first. Lapsed entries come last. */
export async function edgesToAsk(chain: OpenChain): Promise<readonly EdgeEndpoint[]> {
  const registered = await listEdges(chain).catch(withoutFault)
  return (
    registered
      ?.toSorted((a, b) => Number(a.isLapsed ?? false) - Number(b.isLapsed ?? false))
      .map(endpointOf) ?? chain.edges
  )
}

/** Asks a few edges at a time, because the first ones may be those that are gone. */
export async function firstAnswerOf<T>(
  edges: readonly EdgeEndpoint[],
  ask: (edge: EdgeEndpoint) => Promise<T>,
): Promise<T | undefined> {
  for (let at = 0; at < Math.min(edges.length, 4 * askedMax); at += askedMax) {
    const answer = await Promise.any(edges.slice(at, at + askedMax).map(ask)).catch((error: AggregateError) =>
      error.errors.map(withoutFault).at(0),
    )
    if (answer !== undefined) return answer
  }
  return undefined
}
