// Sites that are published on IPFS, and that edges update by themselves.

import { Fault, isFault } from '../../../base/fault.ts'
import { liveEdges } from '../../../client/edges/status.ts'
import { readBlocksFrom } from '../../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { type SiteRequest, siteOf } from '../../../client/operations/site-request.ts'
import { type EdgeState, liveVersion, readStates } from '../../../client/publish/live-version.ts'
import { type SwitchedVersion, switchVersion } from '../../../client/publish/promote-or-rollback.ts'
import type { SessionOptions } from '../../../client/publish/publication-session.ts'
import type { UndoOptions } from '../../../client/publish/undo.ts'
import { versionWarnings } from '../../../client/publish/version-warnings.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { followedSource, parseContentPath } from '../../../content/ipfs/content-path.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { type Followed, followPins, followSource } from './follow-source.ts'

export interface SourceRequest extends SiteRequest, SessionOptions, UndoOptions {}

export interface SourceState {
  /** Null if the site follows no source. */
  readonly source: string | null
  readonly edges: readonly EdgeState[]
  /** Warnings about the files of the current version. */
  readonly warnings: readonly string[]
}

export interface NewPinningKey extends Pick<Followed, 'root' | 'edges'> {
  readonly key: string
  /** The URL of the pinning service, with HTTPS if an edge has it. */
  readonly endpoint: string
  readonly endpoints: readonly string[]
}

/** Lets a site follow an ENS name, a DNSLink or an IPNS key. Faults: input/invalid, name/*, publish/*. */
export async function startFollowing(
  request: SourceRequest & { readonly source: string },
): Promise<Followed & { readonly warnings: readonly string[] }> {
  const followed = await followSource({ ...request, name: await siteOf(request) }, sourceOf(request.source))
  return { ...followed, warnings: await warningsOf(request.network, followed.edges) }
}

/** Returns the source of a site, and the version of each edge. Faults: name/*, net/unreachable. */
export async function readFollowing(request: SiteRequest): Promise<SourceState> {
  const { name, source } = await readSource(request)
  if (source === undefined) return { source: null, edges: [], warnings: [] }
  const edges = await readStates(await liveEdges(request.network), name)
  return { source, edges, warnings: await warningsOf(request.network, edges) }
}

/** Keeps the present version. Returns undefined if the site follows nothing. Faults: input/invalid, publish/*. */
export async function stopFollowing(request: SourceRequest): Promise<SwitchedVersion | undefined> {
  const { name, source, contenthash } = await readSource(request)
  if (source === undefined) return undefined
  const root = await liveVersion(await liveEdges(request.network), name, contenthash)
  if (root === undefined)
    throw new Fault('input/invalid', `${name} has no version to keep`, {
      hint: `Run: inxt unpublish ${name}`,
    })
  return switchVersion({ ...request, name, root }, { isReturn: true })
}

/** Creates a key whose pins replace the site, and revokes earlier pinning keys. Faults: name/*, publish/*. */
export async function makePinningKey(request: SourceRequest): Promise<NewPinningKey> {
  const name = await siteOf(request)
  const { token: key, root, edges } = await followPins({ ...request, name })
  const endpoints = edges.map(({ url }) => `${url}/inxt/pinning/${name}`)
  const endpoint = endpoints.find(url => url.startsWith('https:')) ?? endpoints[0]!
  return { root, key, endpoint, endpoints, edges }
}

async function readSource(request: SiteRequest) {
  const name = await siteOf(request)
  await using chain = await openToRead(request.network)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  return { name, contenthash, source: followedSource(contenthash) }
}

/** Users also type the name of the DNSLink record, or the URL of the site. */
export function sourceOf(typed: string): string {
  const bare = typed.replace(/^(https?|ens):\/\//i, '').replace(/^_dnslink\./i, '')
  const isCid = /^baf[ky]\w+$/.test(bare)
  const path = parseContentPath(/^(\/|\w+:)/.test(bare) ? bare : `/${isCid ? 'ipfs' : 'ipns'}/${bare}`)
  if (path.kind === 'ipfs')
    throw new Fault('input/invalid', 'a CID never changes, so a site cannot follow it', {
      hint: 'Publish it: inxt publish ipfs://CID NAME',
    })
  if (path.path !== '') throw new Fault('input/invalid', `a site follows a whole name, without /${path.path}`)
  return path.name
}

/** Edges check a version only when they fetch it from IPFS, and not if somebody has published it to them before. */
async function warningsOf(network: Network, states: readonly EdgeState[]): Promise<string[]> {
  const root = (states.find(({ isCurrent }) => isCurrent) ?? states[0])?.root
  if (!root) return []
  await using chain = await openToRead(network)
  using blocks = readBlocksFrom(
    network.edges.filter(edge => states.some(one => one.address === edge.address)),
    chain,
  )
  try {
    return await versionWarnings(blocks.get, parseCid(root))
  } catch (error) {
    if (!isFault(error)) throw error
    return [`the files of the version were not checked: ${error.message}`]
  }
}
