// The parts of features on which the zones of an edge depend, and what stands in for a feature that is absent.

import type { UnpaidCause } from '../base/text/unpaid-text.ts'
import type { Addresses } from '../registry-contract/deployment/contract-addresses.ts'
import type { Rpc } from '../registry-contract/io/json-rpc.ts'
import type { WalletKey } from '../registry-contract/io/wallet/wallet.ts'
import type { ContractOwners } from '../registry-contract/signed/contract-owners.ts'
import type { ClosedDomain } from '../resolver/authoritative/access-lists.ts'
import type { Service } from './host.ts'
import type { EdgePrices } from './selection/policy-filter.ts'

export interface DiscoveryPart extends Service {
  readonly dns: NonNullable<Service['dns']> & {
    /** Returns the same object until something changes. */
    scope(): DnsScope
    /** Calls `action` when the zones or the scope may have changed. */
    onChange(action: () => void): void
  }
}

/** What the DNS thread must know of services. */
export interface DnsScope {
  /** Sites that may have services. */
  readonly sites: ReadonlySet<string>
  readonly closed: readonly ClosedDomain[]
}

const emptyScope: DnsScope = { sites: new Set(), closed: [] }

export const noDiscovery: DiscoveryPart = {
  dns: {
    records: () => undefined,
    withZones: zones => zones,
    wrap: respond => respond,
    scope: () => emptyScope,
    onChange() {},
  },
}

/** How an edge reads the chain, and signs for it. */
export interface PaymentChain {
  readonly addresses: Addresses
  readonly endpoints: readonly Rpc[]
  /** Resolves with undefined if the server has no wallet. */
  readonly readKey: () => Promise<WalletKey | undefined>
  readonly contractOwners: Pick<ContractOwners, 'hasSigned'>
}

export type OwnedName = { readonly label: string; readonly owner: string }

export interface PaymentPart extends Service {
  /** Returns why this edge refuses a site as unpaid, if it does. */
  readonly causeOfRefusal: (name: OwnedName) => UnpaidCause | undefined
  /** A refusal reaches visitors only once the DNS answers that named this edge for the site have expired. */
  readonly refusesVisitors: (name: OwnedName) => boolean
  /** Returns the labels that are refused for their present or a former owner. */
  readonly refusedSites: () => readonly string[]
  readonly prices: EdgePrices
  /** Calls `action` when other sites are refused. */
  readonly onChange: (action: () => void) => void
}

const noPrices: ReturnType<EdgePrices> = new Map()

export const noPayments: PaymentPart = {
  causeOfRefusal: () => undefined,
  refusesVisitors: () => false,
  refusedSites: () => [],
  prices: () => noPrices,
  onChange() {},
}
