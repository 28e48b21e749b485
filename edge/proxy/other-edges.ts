// What the cache for origins needs from the other edges of a network. services/proxy/ implements it.

import type { Duplex } from 'node:stream'
import type { PageNotice } from '../cache/page-notices.ts'
import type { Purge } from '../cache/purge-request.ts'
import type { Origin } from './origin-messages.ts'

export type PurgeKnowledge = boolean | 'cut off'

/**
 * `cache`: the shield may answer from its cache. `relay`: it only passes the request on. `function`: the site's home
 * edge is the shield, whatever the origin and the choice, and runs the function (placement.ts).
 */
export type ShieldUse = 'cache' | 'relay' | 'function'

/** The way through the shield, compared with the direct one. `only` and `broken` mean that just one of them works. */
export type ShieldWay = 'quicker' | 'slower' | 'detour' | 'only' | 'broken'

/** Wait for a response after which the ways to its origin are checked. */
export const lateMs = 1000

export interface WebServerOfEdge {
  readonly site: string
  /** Address of the edge in front of the web server. */
  readonly edge: string
  readonly scheme: 'http' | 'https'
}

export interface OtherEdges {
  /** Calls `apply` with each purge, before the edge confirms it. Only the main thread gets them. */
  onPurge?(apply: (label: string, purge: Purge) => void): void
  /** Calls `apply` with each notice of another edge. Only the main thread gets them. */
  onNotice?(apply: (label: string, notice: PageNotice) => void): void
  /** Sends a notice to the other edges of the site, without waiting for them. */
  tell(label: string, notice: PageNotice): void
  /**
   * Whether this edge knows all purges. It returns a promise only if it has to ask other edges first, and 'cut off' if
   * it has reached none of them for long.
   */
  knowsPurges(): PurgeKnowledge | Promise<PurgeKnowledge>
  /**
   * Returns the way to the shield of an origin, or undefined if this edge must contact the origin itself. `choice` is
   * the address of an edge, or true for the one nearest to the origin.
   */
  shieldOf(label: string, origin: string, choice: string | true, use: ShieldUse): Promise<Origin | undefined>
  /** Compares the ways to an origin again. Returns undefined if this edge has only the direct one. */
  checkWays(label: string, origin: string, choice: string | true): Promise<ShieldWay | undefined>
  /** Returns the addresses of edges that may have stale copies, if no edge is the shield. */
  sparesOf(label: string, origin: string, choice: string | true): Promise<string[]>
  /** Opens a connection to a web server that listens only on the machine of another edge. */
  readonly connectWebServer?: (server: WebServerOfEdge) => Promise<Duplex>
}

/** The responses on disk, as the service for purges sees them. */
export interface SavedResponses {
  /** Whether an earlier run may have left responses. None is used before `decide`. */
  readonly hasEarlierResponses: boolean
  /** Parsed JSON of the last `save`; undefined if it is lost. */
  readonly purges: unknown
  /** Call it once all missed purges are applied, or with false if they cannot be known. */
  decide(isTrusted: boolean): void
  /** Makes the purges so far durable, and then stores their history. Faults: state/unwritten, net/unreachable. */
  save(purges: string): Promise<void>
}
