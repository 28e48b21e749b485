// The result of a zone look-up, before a message is built from it.
//
// `site` is the only result that the zone cannot complete: the edges of a site depend on the client, and a later step
// turns it into `answer`, `nodata` or `error`. Records are in the order in which they are sent. They include
// signatures and proofs only if the client requested them (DO).

import type { Name } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { HostChoice } from './zone.ts'

/** From RFC 8914 §4 and RFC 9824 §9. */
export const extendedErrors = {
  notReady: 14,
  notAuthoritative: 20,
  notSupported: 21,
  noReachableAuthority: 22,
  invalidType: 30,
} as const

type Records = readonly ResourceRecord[]

export type ZoneResult =
  | {
      readonly kind: 'answer'
      readonly records: Records
      /** Proof that a wildcard applied, or the delegation at which aliases leave the zone. */
      readonly authorities?: Records
      readonly glue: Records
      /** YXDOMAIN if a DNAME produces a name that is too long (RFC 6672 §2.2); otherwise NOERROR. */
      readonly rcode?: number
      /** Wildcard or DNAME that produced the answer, in lower case. Any number of names can share it. */
      readonly through?: Name
    }
  /** A delegation: NS, then DS or the proof that there is none. */
  | { readonly kind: 'referral'; readonly authorities: Records; readonly glue: Records }
  | {
      readonly kind: 'site'
      readonly site: string
      /** Returns the decision if no edge has an address of the type: no data, with a proof if requested. */
      readonly absent: () => ZoneResult
      /** Returns the signed RRset for the edges in `wanted`, if there is one. Unsigned zones have no such function. */
      readonly signed: ((wanted: readonly RecordData[]) => Records | undefined) | undefined
      /** Alias chain that led to `owner`; undefined if the question named the owner itself. */
      readonly aliases: Records | undefined
      readonly owner: Name
      /** Machines of a service to choose from instead of edges. */
      readonly hosts: HostChoice | undefined
      readonly admitted?: ReadonlySet<string> | undefined
      /** A wildcard or DNAME applied, and `authorities` prove it. */
      readonly expansion?: { readonly through: Name; readonly authorities: Records }
    }
  | {
      readonly kind: 'nodata' | 'nxdomain'
      readonly soa: ResourceRecord
      /** Alias chain that ends at the missing name. */
      readonly aliases?: Records
      /** The SOA's signatures, then NSEC or NSEC3 records with theirs. */
      readonly proof?: Records
      /**
       * The proof of such an `nxdomain` has the form of NODATA, so only clients that set CO receive NXDOMAIN (RFC 9824
       * §5.1).
       */
      readonly compact?: boolean
    }
  | { readonly kind: 'error'; readonly rcode: number; readonly extendedError?: number }
