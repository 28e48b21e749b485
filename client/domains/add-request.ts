// The requests that create zones, and the result for each domain.

import type { SignedRequest } from '../operations/signed-request.ts'
import type { TrustChoice } from '../trust/choose-edges.ts'
import type { ImportRequest, MoveSteps } from './import-domain.ts'
import type { DomainError } from './own-domains.ts'

/** Without `domain`, the file tells the name of its zone. Without `file` and `from`, a new zone is empty. */
export interface DomainSource {
  readonly domain?: string | undefined
  readonly file?: string | undefined
  /** The content of an uploaded export. With it, `file` is only a name, and nothing is read from the disk. */
  readonly content?: Uint8Array | undefined
}

export interface AddDomainsRequest
  extends Omit<ImportRequest, 'domain' | 'file' | 'content' | 'keyFile' | 'sites' | 'onPlan'> {
  readonly domains?: readonly DomainSource[] | undefined
  /** A folder with one export for each zone. */
  readonly folder?: string | undefined
  /** On an open network, the name to claim the domains for. The default is the owner's name that expires last. */
  readonly site?: string | undefined
  /** Undo the releases of `domains`, or else all of the last 30 days. For private networks. */
  readonly released?: boolean | undefined
}

export interface ClaimRequest extends SignedRequest, Pick<TrustChoice, 'edges'> {
  readonly domain: string
  readonly site: string
  /** Connect a single host through `records` at the current provider, without changing name servers. */
  readonly cname?: boolean | undefined
  /** Who claims for a site of a team on an open network. The default is the team for its members. */
  readonly owner?: 'team' | 'wallet' | undefined
}

export interface AddedDomain {
  /** Undefined if the file does not name its zone. */
  readonly domain: string | undefined
  readonly file: string | undefined
  /** A domain is `unchanged` if it had these records already, and `ready` if a dry run found no obstacle. */
  readonly status: 'added' | 'unchanged' | 'ready' | 'failed'
  readonly recordCount: number
  /** Set if a team's domain gets back the zone that it had before its release. */
  readonly isRestored?: true
  /** The zone above it, if the edges serve that too. The domain then needs nothing at a registrar. */
  readonly parent: string | undefined
  /** Notes on where the edges will answer differently from the provider. */
  readonly changed: readonly string[]
  readonly warnings: readonly string[]
  /** What remains to do. Undefined after a failure or a dry run. */
  readonly steps: MoveSteps | undefined
  readonly error: DomainError | undefined
}
