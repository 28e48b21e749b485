// Passes a request for a function to another edge of the site, if this edge runs no functions.
//
// DNS names edges by distance, and not by what is installed there. The other edge is told not to pass the request on,
// so requests never travel in circles. Edges that run no functions either are left out for a while.

import { LRUCache } from 'lru-cache'
import { createOrigin, type OriginOptions } from '../../../edge/io/origin/origin-client.ts'
import type { OriginAnswer, OriginRequest } from '../../../edge/proxy/origin-messages.ts'
import { discard } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue, withChanges } from '../../../edge/semantics/message.ts'

export interface OtherEdge {
  readonly address: string
  readonly httpPort: number
  /** Opens connections, if not to that port. */
  readonly connect?: OriginOptions['connect']
}

export interface OtherEdgesOptions extends Omit<OriginOptions, 'url'> {
  /** The other edges of a site, nearest first. */
  readonly edgesOf: (site: string) => readonly OtherEdge[]
  readonly now: () => number
}

/** In requests: from another edge. In responses: the edge runs no functions. */
export const passedField = 'inxt-functions'
const triesMax = 3
const skippedMs = 60_000
const edgesMax = 100

export interface OtherEdges {
  /** Undefined if no other edge answers, or if the request comes from one. */
  request(site: string, request: OriginRequest): Promise<OriginAnswer | undefined>
  close(): void
}

export function createOtherEdges({ edgesOf, now, ...client }: OtherEdgesOptions): OtherEdges {
  const origins = new LRUCache<string, ReturnType<typeof createOrigin>>({
    max: edgesMax,
    dispose: origin => void origin.close(),
  })
  const skippedUntil = new LRUCache<string, number>({ max: edgesMax })
  return {
    async request(site, request) {
      if (fieldValue(request.fields, passedField) !== undefined) return undefined
      const edges = edgesOf(site).map(({ address, httpPort, connect }) => {
        return { url: `http://${address}:${httpPort}`, ...(connect && { connect }) }
      })
      const usable = edges.filter(({ url }) => (skippedUntil.get(url) ?? 0) <= now())
      // A body can be sent once.
      for (const edge of usable.slice(0, request.body === undefined ? triesMax : 1)) {
        const { url } = edge
        // An encrypted connection belongs to one site.
        const key = edge.connect === undefined ? url : `${site} ${url}`
        const origin = origins.get(key) ?? createOrigin({ ...client, ...edge })
        origins.set(key, origin)
        const fields: Field[] = [...request.fields, [passedField, 'passed']]
        const outcome = await origin.request(withChanges(request, { fields }))
        if (!('failure' in outcome) && fieldValue(outcome.fields, passedField) === undefined) return outcome
        skippedUntil.set(url, now() + skippedMs)
        if (!('failure' in outcome)) discard(outcome.body)
      }
      return undefined
    },
    close: () => origins.clear(),
  }
}
