// What an optional feature adds to an edge. features/index.ts lists them.

import type { DiscoveryPart, PaymentChain, PaymentPart } from './early-parts.ts'
import type { HealthChecks } from './health/health-checks.ts'
import type { BaseHost, Host, Service } from './host.ts'
import type { Standby, StandbyParts } from './partners/standby.ts'

export interface Feature {
  /** The features that this one imports. They come earlier in the list. */
  readonly needs?: readonly string[]
  early?(): Promise<EarlyOpeners>
  load?(): Promise<{ open(host: Host, parts: EdgeParts): Promise<Service> }>
  /** Opens before the certificates, which depend on it, and only in a private network. */
  standby?(): Promise<{ openStandby(host: BaseHost, parts: StandbyParts): Promise<Standby> }>
}

export interface EdgeParts {
  /** The services that are open already, by name. */
  readonly opened: Readonly<Record<string, Service>>
  readonly checks: HealthChecks
}

/** Functions that run before the zones exist. Later services find their results in `opened`. */
export interface EarlyOpeners {
  openPayments?(host: BaseHost, chain: PaymentChain): Promise<PaymentPart>
  openDiscovery?(
    host: BaseHost,
    isUnpaid: (label: string) => boolean,
    checks: HealthChecks,
  ): Promise<DiscoveryPart>
}
