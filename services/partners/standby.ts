// What an edge asks of the feature that sends copies to partners, and serves theirs (features/partners).

import type { Routes } from '../../edge/dependencies.ts'
import type { CallerCheck } from '../../edge/serve-route.ts'
import type { PartnerOrders } from '../certificates/io/certificate-issuer.ts'
import type { ContentPart } from '../content/content-part.ts'
import type { DomainZones } from '../domains/domain-zones.ts'
import type { Domains } from '../domains/domains.ts'
import type { Host } from '../host.ts'
import type { Network } from '../live-network.ts'
import type { AddRule } from '../rules/rule-routes.ts'
import type { RuleStore } from '../rules/rules.ts'
import type { MirrorTable } from './mirror-table.ts'
import type { PartnerWire } from './partner-wire.ts'
import type { Partnerships } from './partnerships.ts'

export interface Standby extends PartnerOrders {
  readonly hosting: {
    readonly table: MirrorTable
    countTraffic(label: string, bytes: number): void
    requireFree(domain: string): void
  }
  readonly owning: {
    readonly hasPartners: boolean
    readonly addRule: AddRule
    isPartnerServer(domain: string, server: string): boolean
    registrarAdvice(domain: string, servers: readonly string[]): string[]
  }
  readonly hasOutdatedPartner: boolean
  routes(callers: PartnerCallers): Routes
}

export interface PartnerCallers {
  readonly administrators: CallerCheck<'member', string>
  readonly publishers: Host['publishers']
  /** Returns the key authorizations of this network's own orders for a host. */
  readonly challengesOf: (host: string) => Promise<readonly string[]>
}

export interface StandbyParts {
  readonly partnerships: Partnerships
  readonly wire: PartnerWire
  readonly network: Network
  readonly content: ContentPart
  readonly domains: Domains
  readonly domainZones: DomainZones
  readonly siteRules: RuleStore
  readonly backUp: BackupCommand | undefined
}

export interface BackupCommand {
  readonly run: BackUp
  /** The settings file that it saves. */
  readonly config: string | undefined
}

/** Makes a backup, and stores it at the host of a partnership. Returns why that has failed. */
export type BackUp = (id: string, signal: AbortSignal) => Promise<string | undefined>
