// Publishes a folder under an address of its own, `<cid>.ipfs.<suffix>`. The site of the name stays as it is.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkEdge } from '../network-profile.ts'
import { type FolderRequest, type FolderSummary, withStoredFolder } from './hash-and-upload.ts'
import { type Session, siteUrls } from './publication-session.ts'
import type { StoredSite } from './store-copies.ts'
import { whenRegistered } from './upload-missing-blocks.ts'

export interface Preview extends Omit<FolderSummary, 'root'>, StoredSite {
  /** It uses HTTPS if the edges listen at the usual port, and HTTP otherwise. */
  readonly url: string
  readonly cid: string
  readonly urls: readonly string[]
  /** Edges serve the preview until this time, in ms since the epoch. */
  readonly expiresAt: number
  /** The edges at these addresses serve the preview. */
  readonly edges: readonly string[]
}

/** Faults as those of `publishFolder`. */
export function previewFolder(request: FolderRequest): Promise<Preview> {
  return withStoredFolder(request, false, async ({ session, grant, summary: { root: cid, ...summary } }) => {
    const { edges, expiresAt } = await announce(session, grant)
    const urls = siteUrls(`${cid}.ipfs.${session.suffix}`, edges)
    const url = urls.find(url => /^https:\/\/[^:]+\/$/.test(url)) ?? urls[0]!
    return { url, cid, ...summary, urls, expiresAt, edges: edges.map(({ address }) => address) }
  })
}

/** Returns the edges that serve the preview from now on. Fault publish/refused if none does. */
function announce(
  { monitor, steps }: Session,
  authorization: string,
): Promise<{ edges: NetworkEdge[]; expiresAt: number }> {
  const live = monitor.live()
  return steps.bar('every live edge serves the preview', live.length, async advance => {
    let refusal: Fault = new Fault('net/unreachable', 'no edge answers any more')
    const expiries = new Map<NetworkEdge, number>()
    const announceTo = async (edge: NetworkEdge): Promise<void> => {
      try {
        const request = { authorization, signal: monitor.signalOf(edge) }
        const ask = () => callEdge(edge, publisherApi.preview, request)
        expiries.set(edge, (await whenRegistered(ask)).expiresAt)
      } catch (error) {
        if (!isFault(error)) throw error
        refusal = error
      }
      advance(1)
    }
    await Promise.all(live.map(announceTo))
    if (expiries.size === 0) throw refusal
    return { edges: live.filter(edge => expiries.has(edge)), expiresAt: Math.min(...expiries.values()) }
  })
}
