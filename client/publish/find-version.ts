// Finds the version that a text names: by its CID, or by its address.

import { Fault, unlessFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { splitVersionLabel, withoutLinkToken } from '../../edge/sites/version-hosts.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from './publication-session.ts'
import { describeVersions, versionsRead } from './version-history.ts'

/** A CID, `/ipfs/…`, `ipfs://…`, or the address of a preview; undefined for other text. */
export function versionIn(text: string): string | undefined {
  const [, cid] =
    /^(?:\/ipfs\/|ipfs:\/\/|https?:\/\/)?([a-zA-Z0-9]{46,})(?:\.ipfs\.[\w.:-]+)?\/?$/.exec(
      withoutLinkToken(text),
    ) ?? []
  if (cid === undefined) return undefined
  return unlessFault(() => formatCid(parseCid(cid)))
}

/** Fault input/invalid. */
export function requireVersion(text: string): string {
  const cid = versionIn(text)
  if (cid !== undefined) return cid
  throw new Fault('input/invalid', `${JSON.stringify(text.slice(0, 80))} is not a version of a site`, {
    hint: 'Use a CID from `inxt history NAME`, or the address of a preview.',
  })
}

/** Returns undefined unless `text` is the address of a version or branch. Fault input/invalid if it is not kept. */
export async function versionAt(text: string, request: SignedRequest) {
  const label = /^(?:https?:\/\/)?([a-z0-9-]+)\.ipfs\./.exec(text)?.[1]
  const name = label && splitVersionLabel(label)?.site
  if (!name) return undefined
  const { network } = request
  await using chain = await openChainOf(request, network.edges)
  const { versions, previews } = await describeVersions(chain, network.edges, name, versionsRead)
  const isIt = (url: string | null): boolean => url?.includes(`//${label}.`) === true
  const found =
    previews.find(one => isIt(one.branchUrl)) ?? [...previews, ...versions].find(one => isIt(one.url))
  if (found?.cid) return { name, root: found.cid }
  throw new Fault('input/invalid', `${name} has no version at this address`, {
    hint: `See all versions with \`inxt history ${name}\`.`,
  })
}
