// The versions of a site: lists them, compares two, and makes one live.

import { Fault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { versionId } from '../../edge/sites/version-hosts.ts'
import { readRights } from '../access/rights.ts'
import { liveEdges } from '../edges/status.ts'
import { featureSteps } from '../feature-steps.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { compareVersions, type FileChange, type SiteTree } from './compare-versions.ts'
import { requireVersion, versionAt } from './find-version.ts'
import { keepsPrivate, linkEarlierVersions, seesVersions } from './preview-links.ts'
import { type SwitchedVersion, type SwitchRequest, switchVersion } from './promote-or-rollback.ts'
import { openChainOf } from './publication-session.ts'
import {
  type DescribedVersion,
  describeVersions,
  earlierVersion,
  isVersionId,
  previousPosition,
  requireSite,
  type SitePreview,
  unlistedVersions,
  versionsRead,
  versionWithId,
} from './version-history.ts'
import { withSizes } from './version-sizes.ts'

type Sized<Version> = Version & { readonly bytes: number | null }

export interface SiteHistory {
  /** Live version first. The address of an earlier one is a link, if the wallet may make one. */
  readonly versions: readonly Sized<DescribedVersion>[]
  readonly previews: readonly Sized<SitePreview>[]
  /** Whether previews open only with a link. */
  readonly isPrivate: boolean
  /** False if the endpoint of an open network omits some of the wanted versions. */
  readonly isComplete: boolean
}

export interface VersionRequest extends SiteRequest, Omit<SwitchRequest, 'name' | 'root'> {}

/** Lists the newest versions of a site and its previews. Faults: name/*, chain/*. */
export async function listVersions(request: SiteRequest & { readonly limit?: number }): Promise<SiteHistory> {
  const {
    limit = versionsRead,
    network: { edges },
  } = request
  const name = await siteOf(request)
  await using chain = await openChainOf(request, edges)
  const described = await describeVersions(chain, edges, name, limit)
  const usesWalletFile = request.openWallet === undefined
  const linked = await linkEarlierVersions(chain, name, described.versions, { usesWalletFile })
  const [versions, previews] = await Promise.all([
    withSizes(edges, linked, chain),
    withSizes(edges, described.previews, chain),
  ])
  if (!(await seesVersions(chain, name)))
    request.onWarning?.(`${name} shows its previews and messages only to its team, so they are left out.`)
  return { versions, previews, isPrivate: await keepsPrivate(chain), isComplete: described.isComplete }
}

/** Lists the files that differ between two versions. Each is a CID or an address. Faults: input/invalid, content/*. */
export function diffVersions(
  request: SignedRequest & { readonly before: string; readonly after: string },
): Promise<FileChange[]> {
  return withBlocks(request, async get => {
    const treeOf = async (text: string) => ({ root: parseCid(await rootOf(text, request)), get })
    return compareVersions(await treeOf(request.before), await treeOf(request.after))
  })
}

export async function withBlocks<T>(
  request: SignedRequest,
  use: (get: SiteTree['get']) => Promise<T>,
): Promise<T> {
  const { network } = request
  // Two CIDs of an open network can be compared without its chain.
  await using chain =
    (await addressesOf(network)).builtIn === undefined ? undefined : await openChainOf(request, network.edges)
  using blocks = readBlocksFrom(await liveEdges(network), chain)
  return await use(blocks.get)
}

async function rootOf(text: string, request: SignedRequest): Promise<string> {
  return (await versionAt(text, request))?.root ?? requireVersion(text)
}

/** Makes a preview live. `version` is its CID or its address. Faults: input/invalid, content/missing, publish/*. */
export function promote(request: VersionRequest & { readonly version: string }): Promise<SwitchedVersion> {
  return switchTo(request, { isReturn: false })
}

async function switchTo(
  request: VersionRequest & { readonly version: string },
  kind: { readonly isReturn: boolean },
): Promise<SwitchedVersion> {
  const name = await siteOf(request)
  const root = await rootOf(request.version, request)
  for (const steps of featureSteps) await steps.beforeSwitch?.(request, name, root)
  return switchVersion({ ...request, name, root }, kind)
}

/**
 * Makes an earlier version live: by its CID, its address, its ID or its number in the history, or else the previous
 * one. For the last three, `first` is its first publication. Faults as `promote`.
 */
export async function rollback(
  request: VersionRequest & { readonly version?: string | number | undefined },
): Promise<SwitchedVersion & { readonly first?: DescribedVersion }> {
  const { version, network } = request
  const makeLive = (root: string) => switchTo({ ...request, version: root }, { isReturn: true })
  if (typeof version === 'string' && !isVersionId(version)) return makeLive(version)
  if (typeof version === 'number' && !(Number.isInteger(version) && version >= 0 && version <= 9999))
    throw new Fault('input/invalid', `the number of a version must be from 0 to 9999, not ${version}`)
  const name = await siteOf(request)
  await using chain = await openChainOf(request, network.edges)
  const kept = await unlistedVersions(chain, network.edges, name)
  // In a part of the history, a rollback looks like a publication, so the next one would bring the mistake back.
  if (kept && version === undefined) throw unknownPrevious(name, kept)
  const unlisted = kept?.findLast(root => versionId(root) === version)
  if (unlisted) return makeLive(unlisted)
  const { versions, previews } = await describeVersions(
    chain,
    network.edges,
    name,
    Math.max(versionsRead, typeof version === 'number' ? version + 1 : 0),
  )
  requireSite(name, { versions, previews })
  const root =
    typeof version === 'string'
      ? versionWithId(versions, version)
      : earlierVersion(versions, version ?? previousPosition(versions))
  const first = versions.findLast(({ cid }) => cid === root)!
  const switched = await makeLive(root)
  const rights = await readRights(chain, name)
  if (rights.roster !== undefined && rights.refusal(first.by, 'publish') !== undefined)
    request.onWarning?.(
      `This version is by ${first.byName}, who may no longer publish ${name}. Its code reads the secrets. ` +
        `If you distrust it, choose another from \`inxt history ${name}\`.`,
    )
  return { ...switched, first }
}

function unknownPrevious(name: string, kept: readonly string[]): Fault {
  const ids = kept.length > 0 ? `. The site keeps these, newest first: ${kept.map(versionId).join(', ')}` : ''
  return new Fault(
    'input/invalid',
    `the endpoint lacks some of the history of ${name}, so name the version`,
    {
      meaning: 'The previous version is therefore unknown.',
      hint: `Run \`inxt rollback ${name} ID\` with the ID or the CID of a version${ids}.`,
    },
  )
}
