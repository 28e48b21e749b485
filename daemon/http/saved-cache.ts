// Opens the cache of an edge, which is saved in its data folder (docs/design/origins.md).

import { startInterval } from '../../base/io/interval.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { CacheFolder } from '../../edge/io/saved-cache/cache-folder.ts'
import { SavedCache } from '../../edge/io/saved-cache/saved-cache.ts'
import { allocateOriginMemory, type OriginState } from '../../edge/proxy/origin-state.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import { labelOfTenure, type Tenures } from '../../services/tenures.ts'
import { memoryBytesOf, openOriginState, sliceBytesOf } from './origins.ts'

const sweepMs = 10_000
const stopMs = 1000
/** Raise it when the cache becomes stricter, so that what it saved before is dropped. */
const sharingRules = 'sharing-2'

/** Reads two small files, and loads the responses in the background. Fault state/unwritten. */
export async function openSavedCache(
  context: EdgeContext,
  tenures: Pick<Tenures, 'isCurrent'>,
  sites: Pick<Sites, 'find'>,
) {
  const { settings, log, stack } = context
  const memoryBytes = memoryBytesOf(settings)
  const diskBytes = settings['cache.diskBytesMax']
  // After a change of these, a saved response would be wrong, or may have missed a purge.
  const terms = [sharingRules, sliceBytesOf(settings), settings['cache.setCookie'], settings['origin.proxy']]
  if (settings['cache.heuristicPercent'] > 0) terms.push('heuristic')
  const folder = await CacheFolder.open(context.folder, terms.join(' '), log)
  // A record takes whole blocks of the disk, which are twice the size of a page.
  const recordBytesMax = Math.floor(Math.min(2 * memoryBytes, diskBytes / 4))
  const bodies = { bytesMax: diskBytes - recordBytesMax, folder: context.folder, savedIn: folder.bodies }
  const state = openOriginState(context, allocateOriginMemory(memoryBytes, undefined, folder), bodies)
  const saved = stack.use(new SavedCache({ folder, state, recordBytesMax, bodies, stopMs, log }))
  const sweep = async (): Promise<void> => purgeUnservedSites(state, tenures, sites)
  stack.defer(startInterval(sweepMs, sweep, err => log.error({ err }, 'removing cached responses failed')))
  return { state, bodies, saved }
}

/** Purges sites that were sold, unpublished, released or denied, so that their responses do not stay on the disk. */
export function purgeUnservedSites(
  state: OriginState,
  tenures: Pick<Tenures, 'isCurrent'>,
  sites: Pick<Sites, 'find'>,
): void {
  for (const tenure of state.sites()) {
    const site = sites.find(labelOfTenure(tenure))
    const isGone = site === 'unknown' || site === 'empty' || site === 'denied'
    if (isGone || !tenures.isCurrent(tenure)) state.storeOf(tenure).purge('all')
  }
}
