// The request of an operation on one site.

import { requireNotReserved } from '../publish/reserved-labels.ts'
import { labelOf, type SignedRequest } from './signed-request.ts'

export interface SiteRequest extends SignedRequest {
  /** Site name without the suffix. */
  readonly site: string
}

/** Returns the label of the site. Faults: name/*. */
export async function siteOf({ site }: Pick<SiteRequest, 'site'>): Promise<string> {
  const label = await labelOf(site)
  requireNotReserved(label)
  return label
}
