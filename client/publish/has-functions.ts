// Finds out whether the live version of a site has functions, without a signature.

import { parseCid } from '../../content/dag/cid.ts'
import { resolvePath } from '../../content/dag/resolve-path.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { readLiveVersion } from './read-live-version.ts'

/** Faults: chain/*, content/*. */
export function hasFunctions(request: SiteRequest): Promise<boolean> {
  return readLiveVersion(
    request,
    async (get, root) =>
      root !== undefined && (await resolvePath(get, parseCid(root), optionsFile)).kind === 'file',
  )
}
