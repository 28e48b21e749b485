// Asks several edges which edges DNS names. Most of them must agree, so no single edge decides about itself or another.

import { isDeepStrictEqual } from 'node:util'
import { type EdgeStatus, edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import type { SelectionReason } from '../../base/api/selection-reasons.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'

/** Part of its usual answers that each edge gets, by its address; 0 if DNS leaves it out. */
export type Shares = ReadonlyMap<string, number>

type Candidate = Pick<WhyResponse['candidates'][number], 'address' | 'share'>

const askedMax = 7
const timeoutMs = 1500

/** Asks the first of `edges` about a site. The result is empty if fewer than half of them answer. */
export async function askForShares(
  edges: readonly EdgeEndpoint[],
  name: string,
  ignoredReason?: SelectionReason,
): Promise<Shares> {
  const asked = edges.slice(0, askedMax)
  const answers: (readonly Candidate[])[] = []
  const decided = Promise.withResolvers<void>()
  const ask = async (edge: EdgeEndpoint): Promise<void> => {
    const answer = await callEdge(edge, edgeApi.why, { query: { name }, timeoutMs }).catch(withoutFault)
    if (answer === undefined) return
    const candidates = answer.candidates.filter(({ reason }) => reason !== ignoredReason)
    answers.push(candidates)
    const shares = sharesIn(candidates)
    // The remaining answers could not change the result, so a slow edge delays nobody.
    if (2 * answers.filter(other => isDeepStrictEqual(sharesIn(other), shares)).length > asked.length)
      decided.resolve()
  }
  await Promise.race([decided.promise, Promise.all(asked.map(ask))])
  // Honest edges limit the rate of these questions, which must not leave the decision to the others.
  return agreedShares(2 * answers.length < asked.length ? [] : answers)
}

/** Returns the addresses of those `edges` to which DNS sends no visitors of the site, although its owner would. */
export async function findUnnamed(edges: readonly EdgeEndpoint[], name: string): Promise<string[]> {
  if (edges.length < 2) return []
  const shares = await askForShares(edges, name, 'not admitted by the owner')
  return edges.flatMap(({ address }) => (shares.get(address) === 0 ? address : []))
}

function sharesIn(candidates: readonly Candidate[]): Shares {
  return new Map(candidates.map(({ address, share = 1 }) => [address, Math.min(1, share)]))
}

/** Takes the upper median of each edge that most answers list. Answers of large networks list only near edges. */
export function agreedShares(answers: readonly (readonly Candidate[])[]): Shares {
  const votes = answers.flatMap(candidates => [...sharesIn(candidates)])
  const middle = Math.floor(answers.length / 2)
  const shares = new Map<string, number>()
  for (const [address, group] of Map.groupBy(votes, ([address]) => address)) {
    const median = group.map(([, share]) => share).sort((a, b) => a - b)[middle]
    if (median !== undefined) shares.set(address, median)
  }
  return shares
}

/**
 * Whether most other edges leave this one out for all sites. An edge that they have dropped may not know it. If that
 * holds for every edge, the network is split, and each part lists its own edges.
 */
export function isLeftOut(
  address: string,
  statuses: readonly (Pick<EdgeStatus, 'address' | 'serving'> | undefined)[],
): boolean {
  const answers = statuses.filter(status => status !== undefined)
  const isOutvoted = (one: string): boolean => {
    const others = answers.filter(status => status.address !== one)
    return 2 * others.filter(({ serving }) => !serving.includes(one)).length > others.length
  }
  const isSplit = () => answers.every(one => one.serving.includes(one.address) && isOutvoted(one.address))
  return isOutvoted(address) && !isSplit()
}

/** Returns the addresses that some edge lists in DNS, and that most others do not leave out. */
export function agreedServing(statuses: Parameters<typeof isLeftOut>[1]): string[] {
  const listed = new Set(statuses.flatMap(status => status?.serving ?? []))
  return [...listed].filter(address => !isLeftOut(address, statuses))
}
