// Passes a request for a function to another edge of the site, if this edge runs no functions.
//
// DNS names edges by distance, and not by what is installed there. The other edge is told not to pass the request on,
// so requests never travel in circles. Edges that run no functions either are left out for a while.

import { LRUCache } from 'lru-cache'
import { type OriginAnswer, type OriginRequest, passedField } from '../../proxy/origin-messages.ts'
import { discard } from '../../semantics/body.ts'
import { type Field, fieldValue, withChanges } from '../../semantics/message.ts'
import { createOrigin, type OriginOptions } from './origin-client.ts'
import { createOriginClients } from './origin-clients.ts'

export interface OtherEdge {
  readonly address: string
  readonly httpPort: number
  /** Opens the connections. By default, they go to `httpPort`. */
  readonly connect?: OriginOptions['connect']
  /** Requests with the same pool share connections. By default, each edge has one pool. */
  readonly pool?: string
}

export interface OtherEdgesOptions extends Omit<OriginOptions, 'url'> {
  /** Returns the other edges of a site, nearest first. */
  readonly edgesOf: (
    site: string,
    request: OriginRequest,
  ) => readonly OtherEdge[] | Promise<readonly OtherEdge[]>
  readonly now: () => number
}

const triesMax = 3
const skippedMs = 60_000
const edgesMax = 100

export interface OtherEdges {
  /** Returns undefined if no other edge answers, or if the request comes from another edge. */
  request(site: string, request: OriginRequest): Promise<OriginAnswer | undefined>
  close(): void
}

const urlOf = ({ address, httpPort }: OtherEdge): string => `http://${address}:${httpPort}`
const poolOf = (edge: OtherEdge): string => edge.pool ?? urlOf(edge)

export function createOtherEdges({ edgesOf, now, ...client }: OtherEdgesOptions): OtherEdges {
  const origins = createOriginClients(edgesMax)
  const skippedUntil = new LRUCache<string, number>({ max: edgesMax })
  /** Returns undefined if the edge does not answer, or runs no functions. */
  const requestAt = async (edge: OtherEdge, request: OriginRequest): Promise<OriginAnswer | undefined> => {
    const { connect } = edge
    const origin =
      origins.get(poolOf(edge)) ??
      createOrigin({ ...client, url: urlOf(edge), isConcurrent: true, ...(connect && { connect }) })
    origins.set(poolOf(edge), origin)
    // No visitor can choose this id, because a request that has the field is never passed on.
    const fields: Field[] = [...request.fields, [passedField, request.trace?.id ?? 'passed']]
    // The other edge applies the access rules again.
    if (request.password !== undefined) fields.push(['Authorization', request.password])
    if (request.passwordCookies !== undefined) fields.push(['Cookie', request.passwordCookies])
    const outcome = await origin.request(withChanges(request, { fields }))
    if ('failure' in outcome) return undefined
    if (fieldValue(outcome.fields, passedField) === undefined) return outcome
    discard(outcome.body)
    return undefined
  }
  return {
    async request(site, request) {
      if (fieldValue(request.fields, passedField) !== undefined) return undefined
      const usable = (await edgesOf(site, request)).filter(
        edge => (skippedUntil.get(poolOf(edge)) ?? 0) <= now(),
      )
      // A body can be sent once.
      for (const edge of usable.slice(0, request.body === undefined ? triesMax : 1)) {
        const answer = await requestAt(edge, request)
        if (answer !== undefined) return answer
        skippedUntil.set(poolOf(edge), now() + skippedMs)
      }
      return undefined
    },
    close: () => origins.clear(),
  }
}
