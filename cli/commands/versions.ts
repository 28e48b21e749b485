// `inxt sites|promote|history|rollback|diff`: sites and their versions.

import { stat } from 'node:fs/promises'
import { resolve, sep } from 'node:path'
import type { CID } from 'multiformats/cid'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { listPreviews } from '../../client/io/preview-list.ts'
import { readBlocksFrom } from '../../client/io/read-blocks-from-edges.ts'
import { addressesOf, type Network } from '../../client/network-profile.ts'
import { ownSites } from '../../client/own-sites.ts'
import { prepareFolder } from '../../client/project/folder-request.ts'
import { commitSubjects } from '../../client/project/git-source.ts'
import { compareVersions, type SiteTree } from '../../client/publish/compare-versions.ts'
import { liveVersion } from '../../client/publish/follow-source.ts'
import { hashFiles } from '../../client/publish/hash-folder.ts'
import { keepsPrivate, seesVersions } from '../../client/publish/preview-links.ts'
import { switchVersion } from '../../client/publish/promote-or-rollback.ts'
import { localTree } from '../../client/publish/read-local-folder.ts'
import { siteUrls } from '../../client/publish/site-urls.ts'
import {
  describeVersions,
  earlierVersion,
  previousPosition,
  versionsRead,
} from '../../client/publish/version-history.ts'
import type { VersionSource } from '../../client/publish/version-notes.ts'
import { withSizes } from '../../client/publish/version-sizes.ts'
import { readRights } from '../../client/rights.ts'
import { liveEdges } from '../../client/status.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import {
  type AccountOptions,
  findEdges,
  findNetwork,
  type NetworkOptions,
  openChainFor,
} from '../open-chain.ts'
import { openProject, siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning, resultTerminal } from '../terminal.ts'
import { type NameOptions, nameSet } from './name/name.ts'
import { printChanges } from './print-file-changes.ts'
import {
  browserUrl,
  type PublishingOptions,
  printAddresses,
  requireVersion,
  sessionOptions,
  timeText,
  versionIn,
} from './publication-options.ts'
import { keepReceipts, printReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface SwitchOptions extends PublishingOptions {
  folder?: string
}

/** `site` is a name, or the preview itself if this user published it. */
export async function promote(
  site: string | undefined,
  version: string | undefined,
  options: SwitchOptions,
): Promise<void> {
  const network = await findEdges(options)
  const hosted = await versionAt(version ?? site ?? '', network, options)
  if (hosted !== undefined) {
    const name = version === undefined ? hosted.name : await siteLabel(site)
    return change({ network, name, root: hosted.root, options, done: 'is live' })
  }
  const previews = (await listPreviews()).filter(({ suffix }) => suffix === network.suffix)
  const named = site === undefined || version !== undefined ? undefined : versionIn(site)
  const typed = named === undefined ? await siteLabel(site) : undefined
  const known =
    named === undefined
      ? previews.find(({ name }) => name === typed)
      : previews.find(({ cid }) => cid === named)
  if (named !== undefined && known === undefined) {
    throw new Fault('input/invalid', 'this preview was published elsewhere, so its name is not known here', {
      hint: 'Name the site, too: inxt promote NAME CID',
    })
  }
  const name = typed ?? known!.name
  if (version === undefined && known === undefined) {
    throw new Fault('input/invalid', `there is no preview of ${name} from this machine`, {
      hint: 'Name its CID, too, or make one: inxt publish --preview FOLDER NAME',
    })
  }
  const root = version === undefined ? known!.cid : requireVersion(version)
  await change({ network, name, root, options, done: 'is live' })
}

/** Returns undefined unless `text` is the address of a version or branch. Fault input/invalid if it is not kept. */
async function versionAt(text: string, network: Network, options: NetworkOptions) {
  const label = /^(?:https?:\/\/)?([a-z0-9-]+)\.ipfs\./.exec(text)?.[1]
  const name = label && splitVersionLabel(label)?.site
  if (!name) return undefined
  await using chain = await openChainFor(options)
  const { versions, previews } = await describeVersions(chain, network.edges, name, versionsRead)
  const isIt = (url: string | null): boolean => url?.includes(`//${label}.`) === true
  const found =
    previews.find(one => isIt(one.branchUrl)) ?? [...previews, ...versions].find(one => isIt(one.url))
  if (found?.cid) return { name, root: found.cid }
  throw new Fault('input/invalid', `${name} has no version at this address`, {
    hint: `See all versions with \`inxt history ${name}\`.`,
  })
}

/** `version` is a number in the history, a CID, or the address of a version. */
export async function rollback(
  typed: string | undefined,
  version: string | undefined,
  options: SwitchOptions,
): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  // A rollback is urgent, and its version has been live.
  const request = {
    network,
    name,
    options: { ...options, skipTrial: true },
    done: 'is live again',
    undo: `inxt rollback ${name} 1`,
  }
  if (version !== undefined && !/^\d{1,4}$/.test(version)) {
    const root = (await versionAt(version, network, options))?.root ?? requireVersion(version)
    return change({ ...request, root })
  }
  await using chain = await openChainFor(options)
  const countMax = Math.max(versionsRead, Number(version ?? 0) + 1)
  const { versions } = await describeVersions(chain, network.edges, name, countMax)
  const position = version === undefined ? previousPosition(versions) : Number(version)
  const root = earlierVersion(versions, position)
  const first = versions.findLast(({ cid }) => cid === root)!
  const about = [timeText(first.at), (await sourceTexts([first]))[0]].filter(Boolean).join(', ')
  await change({ ...request, root, about })
  const rights = await readRights(chain, name)
  if (rights.roster !== undefined && rights.refusal(first.by, 'publish') !== undefined)
    printWarning(
      `This version is by ${first.byName}, who may no longer publish ${name}. Its code reads the secrets. ` +
        `If you distrust it, choose another from \`inxt history ${name}\`.`,
    )
}

/** A version without a message shows the subject of its commit, if the repository here has it. */
async function sourceTexts(sources: readonly VersionSource[]): Promise<string[]> {
  const subjects = await commitSubjects(
    '.',
    sources.flatMap(({ commit }) => commit ?? []),
  )
  return sources.map(({ commit, isModified, branch, message = subjects.get(commit ?? '') }) => {
    const words = [commit && commit.slice(0, 7) + (isModified ? '+' : ''), branch && `(${branch})`, message]
    return printableLines(words.filter(Boolean).join(' '))
  })
}

/** Reads a folder as `inxt publish` does. */
async function siteIn(typed: string) {
  const { file, project, folder } = await openProject(typed, '')
  return { ...(await prepareFolder(project, folder, { skipUnsupported: true })), ignore: file.ignore ?? [] }
}

async function change(request: {
  network: Network
  name: string
  root: string
  options: SwitchOptions
  done: string
  undo?: string
  /** It says when the version was first published, and from what. */
  about?: string
}): Promise<void> {
  const { network, name, root, options, done, undo } = request
  const terminal = resultTerminal(options)
  await (await import('../../client/applications/read-application.ts')).refuseVolumeMove(network, name, root)
  const builtFor = (await listPreviews()).find(({ cid }) => cid === root)?.builtFor ?? 'production'
  if (builtFor !== 'production')
    printWarning(
      `This version was built for ${builtFor}, and keeps those values, databases and buckets. ` +
        '`inxt publish` builds it anew.',
    )
  terminal.line()
  const changed = await switchVersion({
    ...sessionOptions(options, network, terminal),
    name,
    root,
    ...(options.folder !== undefined && (await siteIn(options.folder))),
  })
  warnOfExpiry(name, changed)
  const receiptFile = await keepReceipts(changed, network.suffix)
  if (options.json) return printJson({ ...changed, receiptFile })
  const { transaction, urls } = changed
  terminal.line(`\n  ${name}: version ${root} ${transaction === undefined ? 'was live already' : done}`)
  if (request.about !== undefined) terminal.line(`  published ${request.about}`)
  if (transaction !== undefined && undo !== undefined) terminal.line(`  To undo this: ${undo}`)
  printReceipts(terminal, changed, receiptFile)
  printAddresses(terminal, urls, network)
  terminal.line()
}

/** `inxt rollback` brings it back. */
export async function unpublish(typed: string | undefined, options: NameOptions): Promise<void> {
  await nameSet(await siteLabel(typed), { ...options, content: 'none', force: true })
}

export async function history(
  typed: string | undefined,
  options: NetworkOptions & { json: boolean; limit: number; previews: boolean },
): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const network = await findNetwork(options)
  const described = await describeVersions(chain, network.edges, name, options.limit)
  const [versions, previews] = await Promise.all([
    withSizes(network.edges, described.versions, chain),
    withSizes(network.edges, described.previews, chain),
  ])
  if (!(await seesVersions(chain, name)))
    printWarning(`${name} shows its previews and messages only to its team, so they are left out.`)
  if (options.json) return printJson(options.previews ? previews : versions)
  const terminal = createTerminal()
  const texts = await sourceTexts([...versions, ...previews])
  const address = (url: string | null): string => (url && browserUrl([url], network)) ?? ''
  if (versions.length === 0)
    terminal.line(`\n  ${name} has never had a site. Publish one: inxt publish FOLDER ${name}`)
  else if (!options.previews) {
    terminal.line()
    terminal.table(
      ['', 'when', 'block', 'version', 'by', 'address', 'size', 'about'],
      versions.map(({ cid, follows, at, block, byName, url, bytes, isRollback }, i) => [
        i === 0 ? 'live' : `${i}`,
        timeText(at),
        `${block}`,
        cid ?? follows ?? 'no site',
        byName,
        address(url),
        bytes === null ? '' : sizeText(bytes),
        isRollback ? `rollback ${texts[i]}`.trim() : texts[i]!,
      ]),
    )
    if (versions.slice(1).some(({ cid }) => cid))
      terminal.line(`\n  inxt rollback ${name} goes back one version, or to a number or a CID`)
  }
  if (previews.length > 0) {
    terminal.line()
    terminal.table(
      ['preview', 'address', 'address of the branch', 'about'],
      previews.map(({ at, url, branchUrl }, i) => [
        timeText(at),
        address(url),
        address(branchUrl),
        texts[versions.length + i]!,
      ]),
    )
    if (await keepsPrivate(chain)) terminal.line(`\n  A preview opens with a link: inxt preview-link ${name}`)
  }
  terminal.line()
}

export async function sites(options: AccountOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const network = await findNetwork(options)
  const own = await ownSites(chain, (await chain.openWallet()).address)
  const all = own.map(site => ({
    ...site,
    url:
      ((site.cid ?? site.follows) &&
        browserUrl(siteUrls(`${site.name}.${network.suffix}`, network.edges), network)) ??
      null,
  }))
  if (options.json) return printJson(all)
  const terminal = createTerminal()
  if (all.length === 0) return terminal.line('\n  You have no sites. Publish one: inxt publish FOLDER NAME\n')
  terminal.line()
  terminal.table(
    ['site', 'address', 'version', 'domains', 'role'],
    all.map(({ name, url, cid, follows, domains, isOwner, role }) => [
      name,
      url ?? '',
      cid ?? follows ?? 'no site',
      domains.join(' '),
      role ?? (isOwner ? 'owner' : 'publisher'),
    ]),
  )
  terminal.line()
}

/** Each side is a CID, the address of a preview, the name of a site, or a folder on this machine. */
export async function diff(
  before: string,
  after: string,
  options: NetworkOptions & { json: boolean },
): Promise<void> {
  const network = await findEdges(options)
  // Two CIDs of an open network can be compared without its chain.
  await using chain =
    (await addressesOf(network)).builtIn === undefined ? undefined : await openChainFor(options)
  using blocks = readBlocksFrom(await liveEdges(network), chain)
  const treeOf = async (text: string, other: string): Promise<SiteTree> => {
    const cid = versionIn(text) ?? (await versionAt(text, network, options))?.root
    if (cid !== undefined) return { root: parseCid(cid), get: blocks.get }
    // In `inxt diff mysite ./mysite`, the first word is the name, although a folder has this name too.
    const containsOther = isPath(other) && `${resolve(other)}${sep}`.startsWith(`${resolve(text)}${sep}`)
    if (isPath(text) || (!containsOther && (await isFolder(text)))) {
      const site = await siteIn(text)
      return localTree(await hashFiles(await scanFolder(site.folder, site)))
    }
    return { root: await liveRoot(await siteLabel(text), options), get: blocks.get }
  }
  const [left, right] = [await treeOf(before, after), await treeOf(after, before)]
  const changes = await compareVersions(left, right)
  if (options.json) return printJson(changes)
  const terminal = createTerminal()
  terminal.line()
  printChanges(terminal, changes, Number.POSITIVE_INFINITY)
  terminal.line()
}

function isPath(text: string): boolean {
  return /^\.|[/\\]/.test(text)
}

async function isFolder(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined)
  return found?.isDirectory() === true
}

async function liveRoot(name: string, options: NetworkOptions): Promise<CID | undefined> {
  await using chain = await openChainFor(options)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const cid = await liveVersion((await findEdges(options)).edges, name, contenthash)
  return cid === undefined ? undefined : parseCid(cid)
}
