// What an owner knows of one edge of a host.

import type { Holdings, PartnerEdge } from '../../../services/partners/api.ts'
import type { PageChecks } from './page-checks.ts'

export interface ZoneDelivery {
  readonly digest: string
  readonly retryAt: number
  /** Why the edge has not stored the copy. */
  readonly failure?: string
  readonly isUnanswered?: boolean
}

export interface Link {
  readonly edge: PartnerEdge
  readonly checks: PageChecks
  /** By domain, the last copy that was sent. */
  readonly deliveries: Map<string, ZoneDelivery>
  /** The last answer. Only the notes in it can be trusted. */
  holdings?: Holdings
  heardAt?: number
  /** Why the last call failed. */
  failure?: string | undefined
  /** As JSON. */
  lastOffer?: string
  syncAt: number
  isSyncing: boolean
  isSendingZones: boolean
  isChecking: boolean
}

export function newLink(edge: PartnerEdge, checks: PageChecks): Link {
  return {
    edge,
    checks,
    deliveries: new Map(),
    syncAt: 0,
    isSyncing: false,
    isSendingZones: false,
    isChecking: false,
  }
}

export function isAnswering({ holdings, failure }: Link): boolean {
  return holdings !== undefined && failure === undefined
}
