// What a parent zone says of the zones directly below it that the same edges serve.

import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Delegation } from '../../resolver/delegation/evaluate-claims.ts'
import type { Zone } from '../../resolver/zone/zone.ts'

/** A served zone of the same team or owner, one that its token has confirmed, or the suffix of the network. */
export interface ChildZone {
  /** In lower case, without a dot at the end. */
  readonly domain: string
  /** Its name servers. The addresses of those within the parent become glue. */
  readonly hosts: Delegation['hosts']
  readonly ttlS: number
  /** Its log, if the edges build the zone from that. The DS records then follow from the log. */
  readonly log?: ChangeLog | undefined
  /** Any other zone, such as a zone file or the suffix. The DS records follow its CDS or DNSKEY records. */
  readonly zone?: Zone | undefined
}
