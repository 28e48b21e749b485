// Asks several edges of an open network for a list, because each of them may lag or leave entries out.

import { Resolver } from 'node:dns/promises'
import { edgeApi, type RegisteredEdge } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { ownEdgeEndpoint } from '../../base/io/own-edge.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export type EdgeSource = Pick<OpenChain, 'rpc' | 'addresses' | 'edges'> & {
  readonly registered?: readonly RegisteredEdge[]
}
type Known = Pick<EdgeSource, 'addresses' | 'edges'>
/** Resolves to undefined if the edge's answer is of no use. */
type Ask<T> = (edge: EdgeEndpoint, call: { signal: AbortSignal; timeoutMs: number }) => Promise<T | undefined>

const askedMax = 8
const askedAgainMax = 64
const answersWanted = 3
const timeoutMs = 5000
/** How long the first answer waits for the others. */
const graceMs = 1000
/** Limit on the entries beyond the usual length of a list. Each costs a request to the endpoint. */
const extraMax = 100

/** A private network's chain is the edges' own, and the first contracts lack the views that confirm a list. */
export const listsFromEdges = ({ addresses }: Known): boolean => !addresses.builtIn && addresses.format !== 1

/** Asks some known edges, and if none answers, the others and those that the network's domain names. */
export async function askEdges<T>({ addresses, edges }: Known, ask: Ask<T>): Promise<T[]> {
  // By chance, so that nobody can choose addresses that are always asked.
  const drawn = edges.map(edge => ({ edge, lot: Math.random() })).sort((a, b) => a.lot - b.lot)
  const own = ownEdgeEndpoint()
  const known = [
    ...(own ? [own] : []),
    ...drawn.flatMap(({ edge }) => (edge.address === own?.address ? [] : edge)),
  ]
  const answers = await firstAnswers(known.slice(0, askedMax), ask)
  if (answers.length > 0) return answers
  return firstAnswers([...(await edgesOfDomain(addresses)), ...known.slice(askedMax, askedAgainMax)], ask)
}

async function edgesOfDomain({ builtIn, suffix }: Known['addresses']): Promise<EdgeEndpoint[]> {
  if (builtIn || !suffix.includes('.')) return []
  const found = await new Resolver({ timeout: 2000, tries: 2 }).resolve4(suffix).catch(() => [])
  return found.slice(0, askedMax).map(address => ({ address, httpPort: 80 }))
}

async function firstAnswers<T>(edges: readonly EdgeEndpoint[], ask: Ask<T>): Promise<T[]> {
  const answers: T[] = []
  const finished = new AbortController()
  const enough = Promise.withResolvers<void>()
  let grace: NodeJS.Timeout | undefined
  const asked = edges.map(async edge => {
    const answer = await ask(edge, { signal: finished.signal, timeoutMs }).catch(withoutFault)
    if (answer === undefined || finished.signal.aborted) return
    grace ??= setTimeout(enough.resolve, graceMs)
    if (answers.push(answer) === answersWanted) enough.resolve()
  })
  await Promise.race([Promise.all(asked), enough.promise])
  clearTimeout(grace)
  finished.abort()
  return answers
}

/** An edge that has not read the chain yet lists nothing, and does not count. */
export function askEdgeLists(known: Known) {
  return askEdges(known, async (edge, call) => {
    const { edges } = await callEdge(edge, edgeApi.edges, call)
    return edges.length === 0 ? undefined : { from: edge, edges }
  })
}

/** Joins lists. An entry has lapsed if most copies say so. Nothing is confirmed yet. */
export function mergeEdgeLists(lists: readonly (readonly RegisteredEdge[])[]) {
  const idOf = ({ peerKey, owner }: RegisteredEdge): string => `${peerKey} ${owner}`
  const usualLength = lists.map(({ length }) => length).sort((a, b) => a - b)[(lists.length - 1) >> 1] ?? 0
  const copies = lists.flatMap(list => [...new Map(list.map(edge => [idOf(edge), edge])).values()])
  const valid = copies.filter(edge => /^0x[0-9a-f]{64} 0x[0-9a-f]{40}$/.test(idOf(edge)))
  // Entries that many edges list come first, so that invented ones cannot crowd them out.
  const groups = [...Map.groupBy(valid, idOf).values()].sort((a, b) => b.length - a.length)
  const entries = groups.slice(0, usualLength + extraMax).map(group => {
    const { peerKey, owner } = group[0]!
    return { peerKey, owner, isLapsed: 2 * group.filter(edge => edge.isLapsed).length > group.length }
  })
  return { entries, usualLength }
}
