// `inxt promote|history|rollback|diff`: the versions of a site.

import { stat } from 'node:fs/promises'
import { resolve, sep } from 'node:path'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { listPreviews } from '../../client/io/preview-list.ts'
import { readBlocksFrom } from '../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../client/network-profile.ts'
import { compareVersions, type SiteTree } from '../../client/publish/compare-versions.ts'
import { hashFiles } from '../../client/publish/hash-folder.ts'
import { cidOf } from '../../client/publish/point-name.ts'
import { switchVersion } from '../../client/publish/promote-or-rollback.ts'
import { localTree } from '../../client/publish/read-local-folder.ts'
import { earlierVersion, siteHistory } from '../../client/publish/version-history.ts'
import { liveEdges } from '../../client/status.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { findEdges, type NetworkOptions, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, quiet } from '../terminal.ts'
import { type NameOptions, nameSet } from './name/name.ts'
import { printChanges } from './print-file-changes.ts'
import {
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

/** `version` is a number of steps back, or a CID. */
export async function rollback(
  typed: string | undefined,
  version: string,
  options: SwitchOptions,
): Promise<void> {
  const name = await siteLabel(typed)
  const steps = /^\d{1,4}$/.test(version) ? Number(version) : undefined
  const network = await findEdges(options)
  const root =
    steps === undefined ? requireVersion(version) : await versionBefore({ name, steps, network, options })
  await change({ network, name, root, options, done: 'is live again', undo: `inxt rollback ${name}` })
}

async function versionBefore(request: {
  name: string
  steps: number
  network: Network
  options: NetworkOptions
}): Promise<string> {
  await using chain = await openChainFor(request.options)
  const versions = await siteHistory(chain, request.name, request.steps + 1)
  return earlierVersion(versions, request.steps)
}

async function change(request: {
  network: Network
  name: string
  root: string
  options: SwitchOptions
  done: string
  undo?: string
}): Promise<void> {
  const { network, name, root, options, done, undo } = request
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const { folder } = options
  const changed = await switchVersion({
    ...sessionOptions(options, network, terminal),
    name,
    root,
    folder,
  })
  warnOfExpiry(name, changed)
  const receiptFile = await keepReceipts(changed, network.suffix)
  if (options.json) return printJson({ ...changed, receiptFile })
  const { transaction, urls } = changed
  terminal.line(`\n  ${name}: version ${root} ${transaction === undefined ? 'was live already' : done}`)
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
  options: NetworkOptions & { json: boolean; limit: number },
): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const versions = await siteHistory(chain, name, options.limit)
  if (options.json) return printJson(versions)
  const terminal = createTerminal()
  if (versions.length === 0) {
    terminal.line(`\n  ${name} has never had a site. Publish one: inxt publish FOLDER ${name}\n`)
    return
  }
  terminal.line()
  terminal.table(
    ['', 'when', 'block', 'version', 'by'],
    versions.map(({ cid, at, block, by }, i) => [
      i === 0 ? 'live' : `${i}`,
      timeText(at),
      `${block}`,
      cid ?? 'no site',
      by,
    ]),
  )
  if (versions.length > 1)
    terminal.line(`\n  inxt rollback ${name} restores version 1, another number or a CID`)
  terminal.line()
}

/** Each side is a CID, the address of a preview, the name of a site, or a folder on this machine. */
export async function diff(
  before: string,
  after: string,
  options: NetworkOptions & { json: boolean },
): Promise<void> {
  const network = await findEdges(options)
  using blocks = readBlocksFrom(await liveEdges(network))
  const treeOf = async (text: string, other: string): Promise<SiteTree> => {
    const cid = versionIn(text)
    if (cid !== undefined) return { root: parseCid(cid), get: blocks.get }
    // In `inxt diff mysite ./mysite`, the first word is the name, although a folder has this name too.
    const containsOther = isPath(other) && `${resolve(other)}${sep}`.startsWith(`${resolve(text)}${sep}`)
    if (isPath(text) || (!containsOther && (await isFolder(text))))
      return localTree(await hashFiles(await scanFolder(text)))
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
  const cid = cidOf(contenthash)
  return cid === undefined ? undefined : parseCid(cid)
}
