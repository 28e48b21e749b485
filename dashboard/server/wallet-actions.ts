// What the page does with the wallet of its visitor: run an operation, or publish the folder that it has sent.
// The work is done here, by the same functions as the commands; the wallet in the browser only signs.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { readRights } from '../../client/access/rights.ts'
import { readSiteKey, withEncryptedFolder } from '../../client/encryption/io/encrypted-folder.ts'
import { readerLinks, type SiteKey } from '../../client/encryption/site-key.ts'
import { rememberPreview } from '../../client/io/preview-list.ts'
import type { OnProgress } from '../../client/operations/progress.ts'
import { siteLabel } from '../../client/project/read-project.ts'
import type { FolderRequest } from '../../client/publish/hash-and-upload.ts'
import { previewFolder } from '../../client/publish/preview.ts'
import { openChainOf } from '../../client/publish/publication-session.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { pageWarnings, requestPages, servingAddresses } from '../../client/publish/request-pages.ts'
import { localUrls } from '../../client/publish/site-urls.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { messageLengthMax } from '../../registry-contract/signed/noted-versions.ts'
import type { FunctionRuntime } from '../../services/function-runtime.ts'
import { type Action, type ActionContext, type Fields, textOf, walletOf } from './action-context.ts'
import { featureActions } from './feature-routes.ts'
import { confirmShownCost, dialogWith } from './page-dialog.ts'
import { runOperation } from './run-operation.ts'
import { siteKeyName } from './site-key-name.ts'

export const actions: Readonly<Record<string, Action>> = {
  ...featureActions,
  operation: runOperation,

  publish: (context, fields) =>
    withFolder(context, fields, async (request, key) => {
      const liveBeforeBuild = await requireCompared(request, fields)
      const done = await publishFolder({ ...request, liveBeforeBuild }).catch(cause => {
        if (!isFault(cause, 'publish/conflict')) throw cause
        throw changedSince(request, cause)
      })
      await warnOfPages(request, { ...done, liveAt: servingAddresses(done) })
      const { root, urls, edges, files, bytes } = done
      return { root, urls: openable(context, readerLinks(urls, key)), files, bytes, edges: edges.length }
    }),

  preview: (context, fields) =>
    withFolder(context, fields, async (request, key) => {
      await requireCompared(request, fields)
      const { urls, cid, expiresAt, ...preview } = await previewFolder(request)
      await warnOfPages(request, { urls, ...preview })
      const { suffix } = context.network
      await rememberPreview({ suffix, name: preview.name, cid, publishedAt: Date.now() })
      const links = key === undefined ? [preview.url] : readerLinks(urls, key)
      return { url: openable(context, links)[0], cid, expiresAt }
    }),
}

async function warnOfPages(
  request: FolderRequest,
  version: Parameters<typeof requestPages>[1],
): Promise<void> {
  if (existsSync(join(request.folder, optionsFile))) {
    const { findSyntaxError }: FunctionRuntime = await import('../../features/runtime.ts')
    const error = await findSyntaxError?.(request.folder)
    if (error) request.onWarning?.(`The functions cannot run, so their paths answer 500: ${error}`)
  }
  for (const text of pageWarnings(await requestPages(request, version))) request.onWarning?.(text)
}

function changedSince({ name }: FolderRequest, cause?: unknown): Fault {
  return new Fault('publish/conflict', `${name} has changed since this folder was compared with it`, {
    meaning: 'The folder may lack that change, so it was not made live.',
    hint: 'Choose "Show changes" again.',
    cause,
  })
}

/** Returns the content hash of the plan. A name that was free must still be, or its secrets are a colleague's. */
async function requireCompared(request: FolderRequest, { comparedWith }: Fields): Promise<string> {
  if (typeof comparedWith === 'string') return comparedWith
  await using chain = await openChainOf(request, request.network.edges)
  if (!(await readRights(chain, request.name)).isFree) throw changedSince(request)
  return '0x'
}

/** The first address is the one that opens in the visitor's browser. */
function openable({ network }: ActionContext, urls: readonly string[]): string[] {
  return [...localUrls(urls, network), ...urls]
}

type FolderAction = (request: FolderRequest, key: SiteKey | undefined) => Promise<unknown>

/** Runs an action on the folder that the page has sent, or on an encrypted copy of it. */
async function withFolder(
  context: ActionContext,
  { name: typed, folder: id, isEncrypted, makePublic, skipTrial, message, shownCost }: Fields,
  run: FolderAction,
): Promise<unknown> {
  const name = await siteLabel(textOf(typed))
  const note = textOf(message)
    .replace(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(0, messageLengthMax)
  const { address: account, isLocal } = context.visitor
  return context.folders.use({ account, id, isLocal }, async sent => {
    const onProgress: OnProgress = event =>
      context.page.onProgress({ ...event, title: event.title.replace(sent.folder, 'the files') })
    const { ask, onWarning } = dialogWith(context.page)
    const request = {
      network: context.network,
      openWallet: walletOf(context),
      confirm: confirmShownCost(context.page, shownCost),
      ask,
      askFirst: ask,
      askToAllow: ask,
      onWarning,
      onProgress,
      name,
      ...sent,
      makePublic: makePublic === true,
      skipTrial: skipTrial === true,
      ...(note !== '' && { source: { message: note } }),
    }
    if (isEncrypted !== true) return run(request, undefined)
    const key = await siteKeyOf(context, name)
    return withEncryptedFolder(request, key, encrypted => run(encrypted, key))
  })
}

/** A visitor who signed in with this machine's wallet file uses the same site keys as its commands. */
async function siteKeyOf(context: ActionContext, name: string): Promise<SiteKey> {
  const { network, options, visitor } = context
  if (options.isTeamAddress)
    throw new Fault('access/denied', 'An edge must not have the key of an encrypted site.', {
      hint: 'Publish it from your own computer, or protect the site with a password rule.',
    })
  if (visitor.isLocal) return readSiteKey(`${name}.${network.suffix}`, undefined)
  await using chain = await openNetworkChain(options, walletOf(context))
  return await readSiteKey(await siteKeyName(chain, name, visitor.address), undefined)
}
