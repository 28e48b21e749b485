// The routes by which edges and `inxt edge leave` find out what an edge stores, and ask it to store more.

import { peerApi } from '../../base/api/peers.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ContentPart } from '../content/content-part.ts'
import type { StatementPart } from '../io/open-statements.ts'
import type { Network } from '../live-network.ts'
import type { KeptVersions } from './kept-versions.ts'

interface Parts extends Pick<ContentPart, 'pinnedSites' | 'replication'> {
  readonly network: Pick<Network, 'named'>
  readonly kept: KeptVersions
  readonly statements: Pick<StatementPart, 'compareSoon'>
}

export function copyRoutes({ network, pinnedSites, replication, kept, statements }: Parts): Routes {
  return {
    ...serve(peerApi.copies, () => {
      const sites = new Map<string, string>()
      for (const label of kept.labels())
        for (const { versions } of kept.notesOf(label))
          for (const { root } of versions) sites.set(root, label)
      const stored = pinnedSites.roots().complete.map(formatCid)
      // A damaged list may have named any of them.
      const roots = kept.isIntact() ? stored.filter(network.named.has) : stored
      return { copies: roots.map(root => ({ root, site: sites.get(root) })) }
    }),
    ...serve(peerApi.storeCopies, ({ body: { roots } }) => {
      for (const root of roots) {
        if (network.named.has(root)) replication.siteRequested(root)
        else statements.compareSoon()
      }
      return {}
    }),
  }
}
