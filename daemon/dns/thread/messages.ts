// The messages between the main thread and the DNS thread (docs/design/dns.md).

import type { OpenSocket } from '../../../base/io/inherited-sockets.ts'
import { topic } from '../../../base/io/threads/link.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Coordinate } from '../../../overlay/coordinates/coordinate.ts'
import type { Withdrawal } from '../../../overlay/health/withdrawals.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { ZoneUpdate } from '../../../resolver/replica/zone-updates.ts'
import type { Area } from '../../../resolver/selection/areas.ts'
import type { MappedEdge } from '../../../resolver/selection/client-map.ts'
import type { AnswerCounts, Share } from '../../../resolver/selection/load-plan.ts'
import type { PrefixMapData } from '../../../resolver/selection/prefix-map.ts'
import type { Name } from '../../../resolver/wire/name.ts'
import type { Site } from '../../../resolver/zone/registered-names.ts'
import type { DnsScope } from '../../../services/early-parts.ts'
import type { LiveEdge } from '../../../services/live-edges.ts'
import type { Isolation } from '../../../services/monitoring/isolation.ts'
import type { KnownPolicy } from '../../../services/selection/edge-policies.ts'
import type { Standings } from '../../../services/selection/named-edges.ts'
import type { EdgePrices } from '../../../services/selection/policy-filter.ts'
import type { Survey } from '../../../services/selection/survey.ts'
import type { SharedProtection } from '../responder-options.ts'

export interface ThreadData {
  readonly settings: Settings
  readonly protection: SharedProtection
  readonly hasStartPage: boolean
  /** Number of the last update that was sent, in shared memory. */
  readonly lastSent: Int32Array
}

/** Values that are sent whole when they change. */
export interface Snapshot {
  /** One value, so that an edge is the same object in all lists. */
  readonly edges: Record<'live' | 'ready' | 'members' | 'registered' | 'preferred', readonly LiveEdge[]> & {
    readonly withdrawals: ReadonlyMap<PeerId, Withdrawal | undefined>
  }
  readonly distances: ReadonlyMap<PeerId, { rttMs: number | undefined; coordinate: Coordinate | undefined }>
  readonly isolation: Isolation
  readonly standings: Standings
  readonly countries: ReadonlyMap<string, string>
  readonly prices: ReturnType<EdgePrices>
  readonly clientMap: PrefixMapData<readonly MappedEdge[]>
  readonly survey: Survey
  readonly countryDatabase?: SharedArrayBuffer | undefined
  readonly shares: ReadonlyMap<Area, readonly Share<PeerId>[]>
  readonly claimedDomains: ReadonlySet<string>
  readonly admittedByToken?: ReadonlyMap<string, readonly string[]> | undefined
  readonly services: DnsScope
  readonly serial: number
  readonly isStale: boolean
  /** Time of `realClock`, rounded down to a second. Infinite if the snapshot cannot become outdated. */
  readonly takenAt: number
}

export interface SiteCopy extends Site {
  readonly expiresAt: number
  readonly edgePolicy: KnownPolicy | undefined
}

export interface Update {
  readonly number: number
  readonly snapshot: Partial<Snapshot>
  readonly zones: ReadonlyMap<Name, ZoneUpdate>
  /** Whether the thread clears its sites first, because a full list follows. */
  readonly clearsSites: boolean
  readonly sites: readonly (readonly [label: string, site: SiteCopy | undefined])[]
}

export const toThread = {
  update: topic<Update>('dns.update'),
  /** Follows the update with the last name of the registry. */
  allNamesSent: topic<undefined>('dns.allNamesSent'),
  settings: topic<Settings>('dns.settings'),
  listen: topic<readonly OpenSocket[]>('dns.listen'),
  close: topic<undefined>('dns.close'),
  takeAnswers: topic<undefined, AnswerCounts<PeerId, Area>>('dns.takeAnswers'),
}

export const toMain = {
  readPolicy: topic<string>('dns.readPolicy'),
  handshake: topic<readonly [address: string, rttMs: number]>('dns.handshake'),
}
