// Answers the probes of other edges from the table of sites and the blocks that visitors are served from.
//
// A probe runs no function and contacts no origin. It reads only sites that are stored here, or else every edge would
// fetch every site.

import { edgeApi, probePaddingBytes } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { Content, Routes, Sites } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ContentPart } from '../../services/content/content-part.ts'

/** Half of a prober's time limit, so that one site does not make the whole edge look silent. */
const readMs = 2000
const padding = '0'.repeat(probePaddingBytes)

export function probeRoute(
  sites: Pick<Sites, 'find'>,
  content: Pick<Content, 'resolve'>,
  { pinnedSites, versions }: Pick<ContentPart, 'pinnedSites' | 'versions'>,
): Routes {
  const isReadable = async (root: string): Promise<boolean> => {
    const signal = AbortSignal.timeout(readMs)
    try {
      if (pinnedSites.isComplete(parseCid(root))) await content.resolve(root, 'index.html', signal)
      return true
    } catch (error) {
      if (!isFault(error) && !signal.aborted) throw error
      // Other Faults are the site's own, and the same at every edge.
      return !signal.aborted && !isFault(error, 'content/missing')
    }
  }
  const stateOf = async (label: string | undefined) => {
    const site = label === undefined ? 'unknown' : sites.find(label)
    if (typeof site === 'string') return { state: site, sequence: 0 }
    const { root, sequence = 0 } = site
    if (versions.isUnreachable(root)) return { state: 'stale', sequence }
    return { state: (await isReadable(root)) ? 'served' : 'unreadable', sequence }
  }
  return serve(edgeApi.probe, async ({ query }) => ({
    ...(await stateOf(query.site)),
    ...(query.padding !== undefined && { padding }),
  }))
}
