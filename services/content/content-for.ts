// Gives the HTTP pipeline the files of sites, and the blocks that other edges ask for.

import { inSlice } from '../../base/io/yield.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { createPeerFetch } from '../../content/fetch/serve-peers.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { Content } from '../../edge/dependencies.ts'
import type { EdgeContext } from '../edge-context.ts'
import { type FileSource, filesOver } from './served-content.ts'

/** Other edges may have a higher limit, and several may share an address. */
const peerRequestsFactor = 4

type ContentSource = FileSource & {
  readonly blocks: Pick<Blocks, 'local'>
  readonly isResponsible: (root: string) => boolean
}

/** Returns the content that the HTTP pipeline serves. */
export function contentFor(
  { meter, settings }: Pick<EdgeContext, 'meter' | 'settings'>,
  source: ContentSource,
): Content {
  const { blocks, isResponsible } = source
  const fetchForPeer = createPeerFetch({
    blocks,
    requestsPerPeerMax: peerRequestsFactor * settings['content.requestsPerProviderMax'],
    meter,
  })
  return {
    ...filesOver(source),
    async block(cid, site, asker) {
      const wanted = parseCid(cid)
      const isOurs = site !== undefined && asker !== undefined && isResponsible(site)
      const bytes = await (isOurs ? fetchForPeer(wanted, parseCid(site), asker) : blocks.local(wanted))
      if (bytes !== undefined) meter.count('blocks.served')
      // Other edges ask for many blocks at once, and each answer is encrypted.
      await inSlice()
      return bytes
    },
  }
}
