// `inxt sites|promote|history|rollback|diff`: sites and their versions.

import { stat } from 'node:fs/promises'
import { resolve, sep } from 'node:path'
import type { CID } from 'multiformats/cid'
import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { type SiteHealth, siteStateWords } from '../../../client/health/site-state.ts'
import { findEdges, type NetworkOptions } from '../../../client/io/find-network.ts'
import { listPreviews } from '../../../client/io/preview-list.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { commitSubjects } from '../../../client/project/git-source.ts'
import { chosenEnvironment, siteLabel } from '../../../client/project/read-project.ts'
import { compareVersions, type SiteTree } from '../../../client/publish/compare-versions.ts'
import { requireVersion, versionAt, versionIn } from '../../../client/publish/find-version.ts'
import { hashFiles } from '../../../client/publish/hash-folder.ts'
import { liveVersion } from '../../../client/publish/live-version.ts'
import type { SwitchedVersion } from '../../../client/publish/promote-or-rollback.ts'
import { localTree } from '../../../client/publish/read-local-folder.ts'
import { browserUrl, siteUrls } from '../../../client/publish/site-urls.ts'
import * as operations from '../../../client/publish/site-versions.ts'
import type { VersionSource } from '../../../client/publish/version-notes.ts'
import { listSites } from '../../../client/team/team-requests.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { scanFolder } from '../../../content/io/scan-folder.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { neverExpires } from '../../../registry-contract/names/name-expiry.ts'
import { startProgress } from '../../brief-progress.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { openProject } from '../../project.ts'
import { requestFor, requestOn } from '../../request-for.ts'
import { createTerminal, printJson, type Terminal } from '../../terminal.ts'
import { exceptionsOf } from './gate-options.ts'
import { printChanges } from './print-file-changes.ts'
import { changesText, printLiveOutcome } from './print-outcome.ts'
import { type PublishingOptions, sessionOptions, timeText } from './publication-options.ts'
import { keepReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface SwitchOptions extends PublishingOptions {
  folder?: string
  allow?: string[]
}

/** `site` is a name, or the preview itself if this user published it. */
export async function promote(
  site: string | undefined,
  version: string | undefined,
  options: SwitchOptions,
): Promise<void> {
  const network = await findEdges(options)
  const hosted = await versionAt(version ?? site ?? '', requestOn(network, options))
  if (hosted !== undefined) {
    const name = version === undefined ? hosted.name : await siteLabel(site)
    return promoteTo(name, hosted.root, network, options)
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
      hint: 'Specify the site, too: inxt promote NAME CID',
    })
  }
  const name = typed ?? known!.name
  if (version === undefined && known === undefined) {
    const others = [...new Set(previews.map(preview => preview.name))]
    throw new Fault('input/invalid', `there is no preview of ${name} from this machine`, {
      meaning: others.length > 0 ? `This machine has published previews of ${listed(others)}.` : undefined,
      hint: 'Check the spelling, add the CID, or create a preview: inxt publish --preview FOLDER NAME',
    })
  }
  const root = version === undefined ? known!.cid : requireVersion(version)
  await promoteTo(name, root, network, options)
}

async function promoteTo(
  name: string,
  version: string,
  network: Network,
  options: SwitchOptions,
): Promise<void> {
  using terminal = startProgress(`Promoting a preview of ${name}`, options)
  const changed = await operations.promote({
    ...(await switchRequest(name, network, options, terminal)),
    version,
    repository: '.',
    allow: await exceptionsOf(name, options.allow),
  })
  await printSwitch(changed, network, options, `Promoted the preview of ${name}`)
}

/** `version` is a number in the history, or the ID, CID or address of a version. */
export async function rollback(
  typed: string | undefined,
  version: string | undefined,
  options: SwitchOptions,
): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  using terminal = startProgress(`Rolling ${name} back`, options)
  const { first, ...changed } = await operations.rollback({
    ...(await switchRequest(name, network, options, terminal)),
    version: /^\d{1,4}$/.test(version ?? '') ? Number(version) : version,
  })
  const about = first && [timeText(first.at), (await sourceTexts([first]))[0]].filter(Boolean).join(', ')
  await printSwitch(changed, network, options, `Rolled ${name} back${about ? ` to ${about}` : ''}`)
  if (options.json) return
  const { line } = createTerminal()
  if (changed.transaction !== undefined) {
    line('\n  A rollback changes neither your folder nor the commits in git.')
    line('  If the mistake is there, correct it, or the next publication brings it back.')
  }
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
  const { prepareFolder } = await import('../../../client/project/folder-request.ts')
  const { file, project, folder } = await openProject(typed, '', { env: chosenEnvironment() })
  return { ...(await prepareFolder(project, folder, { skipUnsupported: true })), ignore: file.ignore ?? [] }
}

async function switchRequest(site: string, network: Network, options: SwitchOptions, terminal: Terminal) {
  const files = options.folder !== undefined && (await siteIn(options.folder))
  return { ...sessionOptions(options, network, terminal), site, ...files }
}

async function printSwitch(
  version: SwitchedVersion,
  network: Network,
  options: SwitchOptions,
  done: string,
): Promise<void> {
  warnOfExpiry(version.name, version)
  const receiptFile = await keepReceipts(version, network.suffix)
  if (options.json) return printJson({ ...version, receiptFile })
  const headline = version.changes === undefined ? done : `${done}: ${changesText(version.changes)}`
  printLiveOutcome(createTerminal(), network, options, { version, headline, receiptFile })
}

/** Exits with 2 if the endpoint omits versions. */
export async function history(
  typed: string | undefined,
  options: NetworkOptions & { json: boolean; limit: number; previews: boolean },
): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  const request = { ...requestOn(network, options), site: name, limit: options.limit }
  const { versions, previews, isPrivate, isComplete } = await operations.listVersions(request)
  if (!isComplete && !options.previews) process.exitCode = 2
  if (options.json) return printJson(options.previews ? previews : versions)
  const terminal = createTerminal()
  const texts = await sourceTexts([...versions, ...previews])
  const address = (url: string | null): string => (url && browserUrl([url], network)) ?? ''
  if (versions.length === 0)
    terminal.line(
      `\n  ${name} has never had a site. Check the spelling with \`inxt sites\`, or publish one: ` +
        `inxt publish FOLDER ${name}`,
    )
  else if (!options.previews) {
    terminal.line()
    terminal.table(
      ['', 'when', 'block', 'version', 'by', 'address', 'size', 'about'],
      versions.map(({ cid, follows, at, block, byName, url, bytes, isRollback }, i) => [
        i === 0 ? 'live' : `${i}`,
        timeText(at),
        `${block}`,
        cid?.slice(-8) ?? follows ?? 'no site',
        byName.replace(/^(0x\w{4})\w{32}(\w{4})$/, '$1…$2'),
        address(url),
        bytes === null ? '' : sizeText(bytes),
        isRollback ? `restored ${texts[i]}`.trim() : texts[i]!,
      ]),
    )
    if (versions.some(({ cid, url }) => url !== null && cid !== versions[0]!.cid))
      terminal.line(
        "\n  An earlier version opens only with its link, which needs a key of the site's publishers.",
      )
    if (versions.slice(1).some(({ cid }) => cid))
      terminal.line(
        `\n  \`inxt rollback ${name}\` goes back one version, or to the number or version that you add`,
      )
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
    if (isPrivate) terminal.line(`\n  A preview opens with a link: inxt preview-link ${name}`)
  }
  terminal.line()
}

export async function sites(options: AccountOptions & { json: boolean }): Promise<void> {
  const network = await findEdges(options)
  // Reading the health needs a signature, which would have to be pasted with these options.
  const withHealth = !options.print && options.account === undefined
  const own = await listSites({ ...requestOn(network, options), withHealth })
  const all = own.map(site => ({
    ...site,
    url:
      ((site.cid ?? site.follows) &&
        browserUrl(siteUrls(`${site.name}.${network.suffix}`, network.edges), network)) ??
      null,
  }))
  for (const { name, expiresAt } of all) warnOfExpiry(name, { nameExpiresAt: expiresAt })
  if (options.json) return printJson(all)
  const terminal = createTerminal()
  const hasTerms = all.some(({ expiresAt }) => !neverExpires(expiresAt))
  if (all.length === 0) return terminal.line('\n  You have no sites. Publish one: inxt publish FOLDER NAME\n')
  terminal.line()
  terminal.table(
    ['site', 'state', 'address', 'version', 'domains', 'role', ...(hasTerms ? ['expires'] : [])],
    all.map(({ name, url, cid, follows, domains, isOwner, role, expiresAt, health }) => [
      name,
      (cid ?? follows) ? stateText(health) : 'offline',
      url ?? '',
      cid ?? follows ?? 'no site',
      domains.join(' '),
      role ?? (isOwner ? 'owner' : 'publisher'),
      ...(hasTerms ? [new Date(expiresAt).toISOString().slice(0, 10)] : []),
    ]),
  )
  const reasons = all.flatMap(({ name, health }) => (health?.reason ? `  ${name}: ${health.reason}` : []))
  for (const line of reasons.length === 0 ? [] : ['', ...reasons]) terminal.line(line)
  terminal.line()
}

function stateText(health: Pick<SiteHealth, 'state'> | undefined): string {
  return health === undefined ? '' : siteStateWords[health.state].toLowerCase()
}

/** Each side is a CID, the address of a preview, the name of a site, or a folder on this machine. */
export async function diff(
  before: string,
  after: string,
  options: NetworkOptions & { json: boolean },
): Promise<void> {
  const request = await requestFor(options)
  const treeOf = async (text: string, other: string, get: SiteTree['get']): Promise<SiteTree> => {
    const cid = versionIn(text) ?? (await versionAt(text, request))?.root
    if (cid !== undefined) return { root: parseCid(cid), get }
    // In `inxt diff mysite ./mysite`, the first argument is the name, although a folder has this name too.
    const containsOther = isPath(other) && `${resolve(other)}${sep}`.startsWith(`${resolve(text)}${sep}`)
    if (isPath(text) || (!containsOther && (await isFolder(text)))) {
      const site = await siteIn(text)
      const { withTrailingSlashes } = await import('../../../client/site-checks/trailing-slashes.ts')
      return localTree(await hashFiles(await withTrailingSlashes(await scanFolder(site.folder, site))))
    }
    return { root: await liveRoot(await siteLabel(text), options), get }
  }
  const changes = await operations.withBlocks(request, async get =>
    compareVersions(await treeOf(before, after, get), await treeOf(after, before, get)),
  )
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
