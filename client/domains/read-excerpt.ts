// Reads the part of a domain's log that one change needs (docs/design/dns.md).

import type { ResponseOf } from '../../base/api/route.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { LogId } from '../../resolver/changes/change.ts'
import type { SetName } from '../../resolver/changes/excerpt.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { graceMs, timeoutMs, withGrace } from './ask-with-grace.ts'

export interface ZonePart {
  /** The names that a change writes to, and the hosts that its records name. */
  readonly names: readonly string[]
  /** `owner`, or the id of the key that signs. */
  readonly by: string
  /** Whether the edges belong to the domain's team, so that a statement of all of them needs no proof. */
  readonly areEdgesOwn: boolean
}

type Excerpt = ResponseOf<typeof domainApi.excerpt>

interface Excerpts {
  /** The edges that answered. All have the same `changes`, `count` and `bytes`. */
  readonly answers: ReadonlyMap<EdgeEndpoint, Excerpt>
  readonly failures: readonly Fault[]
}

/** Edges differ for a moment after each change. */
const pausesMs = [0, 100, 300]

/** Returns undefined if an edge refuses the request, as one without `partial-zone-reads` does, or if edges disagree. */
export async function readExcerpts(
  { domain, owner }: LogId,
  edges: readonly EdgeEndpoint[],
  { names, by }: ZonePart,
): Promise<Excerpts | undefined> {
  const call = { params: { domain }, body: { owner, names, by }, timeoutMs, waitsIfLimited: true }
  for (const pauseMs of pausesMs) {
    await delay(pauseMs)
    const answers = new Map<EdgeEndpoint, Excerpt>()
    const failures: Fault[] = []
    await withGrace(
      edges,
      signal => delay(graceMs, signal),
      async (edge, signal) => {
        try {
          answers.set(edge, await callEdge(edge, domainApi.excerpt, { ...call, signal }))
        } catch (error) {
          if (isFault(error)) failures.push(error)
          throw error
        }
      },
    )
    if (failures.some(({ code }) => code !== 'net/unreachable')) return undefined
    const states = [...answers.values()].map(one => JSON.stringify([one.changes, one.count, one.bytes]))
    if (new Set(states).size <= 1) return { answers, failures }
  }
  return undefined
}

/** Faults: bytes/too-large, net/unreachable, edge/failed. */
export async function readProof({ domain, owner }: LogId, edge: EdgeEndpoint, sets: readonly SetName[]) {
  const body = { owner, sets: sets.map(({ name, type }) => ({ name, type })) }
  const call = { params: { domain }, body, timeoutMs, waitsIfLimited: true }
  return (await callEdge(edge, domainApi.proof, call)).changes
}
