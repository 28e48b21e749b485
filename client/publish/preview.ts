// Publishes a folder under addresses of its own. The site of the name stays as it is.

import { Fault } from '../../base/fault.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import { type FolderRequest, type FolderSummary, prepareUpload, type StoredCode } from './hash-and-upload.ts'
import type { Imported } from './hash-folder.ts'
import { cidOf } from './point-name.ts'
import { previewLabelsInStartPage } from './preview-build.ts'
import { keepsPrivate, withLinkTokens } from './preview-links.ts'
import type { Session } from './publication-session.ts'
import { localTree } from './read-local-folder.ts'
import { ReplacedVersion, type Replacement } from './replaced-version.ts'
import { bestUrl, siteUrls } from './site-urls.ts'
import type { StoredSite } from './store-copies.ts'
import { branchHost, readNotes, sendNote, versionHost } from './version-notes.ts'

export interface Preview
  extends Omit<FolderSummary, 'root'>,
    StoredSite,
    StoredCode,
    Pick<Replacement, 'changes'> {
  /** HTTPS URL if the edges listen on the standard port, otherwise HTTP. */
  readonly url: string
  readonly cid: string
  /** URLs at `<cid>.ipfs.<suffix>` for static files. With functions, origins or a team, the host names the site. */
  readonly urls: readonly string[]
  /** URLs that always serve the newest preview of the same git branch. */
  readonly branchUrls: readonly string[]
  /** Whether the preview opens only through its URLs, which contain a token, as in a team. */
  readonly isPrivate: boolean
  /** Expiry of the preview, in ms since the epoch. */
  readonly expiresAt: number
  /** Addresses of the edges that serve the preview. */
  readonly edges: readonly string[]
}

const defaultBranch = 'preview'

/** Faults as those of `publishFolder`. */
export async function previewFolder(request: FolderRequest): Promise<Preview> {
  await using stack = new AsyncDisposableStack()
  const { session, owned, imported, upload } = await prepareUpload(request, false, stack)
  using stored = readBlocksFrom(session.monitor.live(), session.account.chain)
  using live = new ReplacedVersion(owned, stored.get, { ...localTree(imported), root: imported.root })
  const { root: cid, ensureStored, ...summary } = await upload()
  const { name } = summary
  await request.onStored?.({ name, root: cid })
  const { suffix } = request.network
  // A label of a host has at most 63 characters.
  const needsSite = imported.hasFunctions || imported.hasOrigins || cid.length > 63
  const { chain, wallet } = session.account
  // The own host of such a version uses the live data and secrets, and that of a branch never does.
  const isLive = cidOf(owned.contenthash) === cid
  const isEarlier = !isLive && (await isKept(session, name, cid))
  const usesLiveData = isEarlier || (needsSite && isLive)
  const branchName = request.source?.branch ?? (usesLiveData ? defaultBranch : undefined)
  const branch = branchHost(branchName, name, suffix)
  const isPrivate = await keepsPrivate(chain)
  // Browsers refuse fonts, modules and manifests of another origin. In a team, the edge redirects to that host.
  const needsBranch = !isPrivate && branch !== undefined && (await startPageNames(imported, branch))
  const ownHost = usesLiveData || needsBranch ? branch : versionHost(cid, name, suffix)
  // A team serves no version with access rules under its CID.
  const isByHash = !needsSite && !needsBranch && !(isPrivate && ownHost !== undefined)
  const linksTo = async (urls: string[]) =>
    isPrivate || isEarlier ? withLinkTokens(chain, wallet, name, urls, { isEarlier: !isPrivate }) : urls
  if (needsSite && ownHost === undefined)
    throw new Fault(
      'name/invalid',
      `${name} is too long for the address of a preview with functions or origins`,
      {
        hint: 'Use a name of at most 53 characters.',
      },
    )
  await ensureStored()
  return await session.steps.step('every live edge serves the preview', async rename => {
    const version = { ...request.source, ...(branchName !== undefined && { branch: branchName }), root: cid }
    const note = { at: Date.now(), isPreview: true, versions: [version] }
    const { edges, refusal, expiresAt } = await sendNote(session, name, note)
    if (edges.length === 0) throw refusal ?? new Fault('net/unreachable', 'no edge answers any more')
    const others = session.monitor.live().filter(edge => !edges.includes(edge))
    if (others.length > 0)
      rename(`${edges.length} of ${edges.length + others.length} edges serve the preview`)
    const urls = await linksTo(siteUrls(isByHash ? `${cid}.ipfs.${suffix}` : ownHost!, edges))
    const { changes } = await live.describe()
    return {
      url: bestUrl(urls)!,
      cid,
      ...summary,
      urls,
      branchUrls: branch === undefined ? [] : await linksTo(siteUrls(branch, edges)),
      ...(changes && { changes }),
      isPrivate,
      expiresAt: expiresAt ?? Number.POSITIVE_INFINITY,
      edges: edges.map(({ address }) => address),
    }
  })
}

async function startPageNames(imported: Imported, host: string): Promise<boolean> {
  const labels = await previewLabelsInStartPage(versionFiles(localTree(imported).get, imported.root))
  return labels.includes(host.split('.')[0]!)
}

/** Whether the version is one of those that the site keeps. */
async function isKept(
  { account: { chain }, monitor }: Session,
  name: string,
  root: string,
): Promise<boolean> {
  const notes = await readNotes(chain, monitor.live(), name)
  return notes.some(({ isPreview, versions }) => !isPreview && versions.some(one => one.root === root))
}
