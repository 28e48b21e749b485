// Finds the pages that a publication would remove, for a dry run.

import { isFault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { smokeTestRoot, statisticsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { createSteps } from '../operations/progress.ts'
import type { SiteTree } from '../publish/compare-versions.ts'
import { openChainOf, type SessionOptions } from '../publish/publication-session.ts'
import { readVisits } from './choose-pages.ts'
import { findRemovedPages, type RemovedPage, removedPagesText, summed } from './removed-pages.ts'
import { versionFiles } from './version-files.ts'

const grantMs = 10 * 60_000

/** Warns of them. It needs a key that signs without a passphrase or a question, and notes if there is none. */
export async function planRemovedPages(
  { network, openWallet, onWarning, onProgress }: SessionOptions,
  edges: readonly NetworkEdge[],
  label: string,
  next: SiteTree & { readonly root: NonNullable<SiteTree['root']> },
): Promise<RemovedPage[]> {
  const steps = createSteps(onProgress)
  try {
    await using chain = await openChainOf({ network, openWallet }, edges)
    const isPrivate = chain.addresses.builtIn !== undefined
    if (!isPrivate && openWallet !== undefined) return []
    const wallet = await chain.openWallet()
    const channel = await PrivateEdges.open(chain)
    // A key for deployments may lack the right to statistics.
    const root = isPrivate ? smokeTestRoot + formatCid(next.root) : statisticsRoot
    const terms = { name: label, root, untilAt: Date.now() + grantMs, holder: channel.holder }
    const { visited, seen } = await readVisits({
      edges: channel.wayTo(edges).edges,
      label,
      suffix: network.suffix,
      authorization: await signedGrant(wallet, terms),
    })
    const pages = summed(await findRemovedPages(versionFiles(next.get, next.root), [...visited, ...seen]))
    if (pages.length > 0) await (onWarning ?? steps.note)(removedPagesText(pages))
    return pages
  } catch (error) {
    if (!isFault(error)) throw error
    await steps.note(`removed pages were not searched for: ${error.message}`)
    return []
  }
}
