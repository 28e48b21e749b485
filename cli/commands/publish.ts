// `inxt publish`: publishes a folder and prints the result, or one JSON object for scripts.

import { existsSync, statSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { messageLengthMax } from '../../base/api/publisher.ts'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { readerLinks, type SiteKey } from '../../client/encryption/site-key.ts'
import { rememberPreview } from '../../client/io/preview-list.ts'
import { prepareFolder } from '../../client/project/folder-request.ts'
import { gitSource } from '../../client/project/git-source.ts'
import { planPublication } from '../../client/publish/dry-run.ts'
import { previewFolder } from '../../client/publish/preview.ts'
import { type Publication, type PublishRequest, publishFolder } from '../../client/publish/publish.ts'
import { requestStartPage, type StartPage } from '../../client/publish/start-page.ts'
import { skipText } from '../../content/io/scan-folder.ts'
import { findEdges } from '../open-chain.ts'
import { openProject, siteLabel } from '../project.ts'
import { createTerminal, durationText, printJson, quiet, type Terminal } from '../terminal.ts'
import { tryFunctions } from '../try-functions.ts'
import type { ImportOptions } from './import-site.ts'
import { printChanges } from './print-file-changes.ts'
import {
  counted,
  listed,
  type PublishingOptions,
  printAddresses,
  printOneAddress,
  sessionOptions,
  timeText,
} from './publication-options.ts'
import { keepReceipts, printReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface PublishOptions extends PublishingOptions, ImportOptions {
  hidden: boolean
  include: string[]
  preview: boolean
  dryRun: boolean
  build: boolean
  encrypt: boolean
  newKey: boolean
  readerPassphraseFile?: string
  skipUnsupported: boolean
  publicCode: boolean
  publicValue: string[]
  message?: string
  branch?: string
}

/** Whether the argument names a CAR file or content on IPFS. A folder is a folder, whatever its name. */
function isImport(typed = ''): boolean {
  const pattern =
    /^(ip[fn]s:\/\/|(https?:\/\/[^/]+)?\/ip[fn]s\/|https?:\/\/[^/.]+\.ip[fn]s\.|(Qm\w{44}|baf\w{50,})(\/|$))|\.car$/i
  return pattern.test(typed) && !(existsSync(typed) && statSync(typed).isDirectory())
}

/** Without a folder, the project in the working folder is built and published. */
async function siteOf(
  typedFolder: string | undefined,
  typedName: string | undefined,
  options: PublishOptions,
) {
  const { message, branch, skipUnsupported } = options
  if (message !== undefined && (message.length > messageLengthMax || /\p{Cc}/u.test(message)))
    throw new Fault('input/invalid', `--message takes one line of at most ${messageLengthMax} characters`)
  const typedSource = { ...(branch && { branch }), ...(message && { message }) }
  if (isImport(typedFolder)) {
    if (options.encrypt)
      throw new Fault('input/invalid', '--encrypt would change the CID: publish the folder')
    const name = await siteLabel(typedName)
    return { folder: typedFolder!, name, encrypt: false, notes: [], source: typedSource }
  }
  const { file, project, folder, build } = await openProject(
    typedFolder,
    'Name it with the site: inxt publish ./site mysite',
  )
  const name = await siteLabel(typedName)
  const encrypt =
    options.encrypt ||
    (file.encrypt === true && (file.name === undefined || name === (await siteLabel(undefined))))
  if (options.build) await build?.()
  const [prepared, git] = await Promise.all([
    prepareFolder(project, folder, { skipUnsupported, encrypt }),
    // Everybody can read the name of a branch.
    encrypt ? {} : gitSource(project?.root ?? folder!),
  ])
  return {
    ...prepared,
    name,
    encrypt,
    ignore: file.ignore ?? [],
    publicValues: [...(file.publicValues ?? []), ...options.publicValue],
    source: { ...git, ...typedSource },
  }
}

export async function publish(
  typedFolder: string | undefined,
  typedName: string | undefined,
  options: PublishOptions,
): Promise<void> {
  const startedAt = performance.now()
  const { encrypt, notes, ...site } = await siteOf(typedFolder, typedName, options)
  if (encrypt && options.makePublic)
    throw new Fault(
      'input/invalid',
      `--make-public contradicts ${options.encrypt ? '--encrypt' : '"encrypt" in inxt.json'}`,
    )
  const network = await findEdges(options)
  // V8 would double the space for new objects up to 32 MB, and fill it: 100 MB more for 20,000 files.
  setFlagsFromString('--semi-space-growth-factor=1')
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  // Scripts read the standard output, and people read their logs.
  const noted = options.json ? createTerminal(process.stderr) : terminal
  for (const note of notes) noted.line(`  ${noted.paint('yellow', 'note')} ${note}`)
  const { hidden, include, newKey, publicCode } = options
  await using stack = new AsyncDisposableStack()
  const imported = isImport(typedFolder)
    ? await (await import('./import-site.ts')).importFromIpfs(site.folder, options, {
        network,
        terminal,
        stack,
      })
    : undefined
  const request = {
    imported,
    ...sessionOptions(options, network, terminal),
    ...site,
    hidden,
    include,
    newKey,
    publicCode,
  }
  const run = (request: PublishRequest, openedBy?: SiteKey): Promise<void> => {
    if (options.dryRun) return dryRun(request, options, terminal)
    if (options.preview) return publishPreview(request, options, terminal, openedBy)
    return publishLive(request, options, terminal, { startedAt, openedBy })
  }
  if (!encrypt) {
    await tryFunctions(request, terminal)
    if (options.readerPassphraseFile === undefined && !newKey) return await run(request)
    const option = newKey ? '--new-key' : '--reader-passphrase-file'
    throw new Fault('input/invalid', `${option} is only for sites with --encrypt`)
  }
  const { readSiteKey, withEncryptedFolder } = await import('../../client/encryption/io/encrypted-folder.ts')
  const key = await readSiteKey(`${site.name}.${network.suffix}`, options.readerPassphraseFile, newKey)
  await withEncryptedFolder(request, key, (encrypted, notes) => {
    for (const note of notes) terminal.line(`  ${terminal.paint('yellow', 'note')} ${note}`)
    return run(encrypted, key)
  })
}

async function publishLive(
  request: PublishRequest,
  options: PublishOptions,
  terminal: Terminal,
  { startedAt, openedBy }: { startedAt: number; openedBy: SiteKey | undefined },
): Promise<void> {
  const published = await publishFolder(request)
  const done = { ...published, urls: readerLinks(published.urls, openedBy) }
  warnOfExpiry(done.name, done)
  const receiptFile = await keepReceipts(done, request.network.suffix)
  const pages = await requestPages(request, done)
  if (options.json) return printJson({ ...done, receiptFile, ...pages })
  printNotes(terminal, done)
  terminal.line()
  terminal.table(
    ['edge', 'resolves after', 'stores'],
    done.edges.map(({ address, resolvedMs }) => [
      address,
      durationText(resolvedMs),
      done.refusedBy.includes(address)
        ? 'refuses the site'
        : done.holders.includes(address)
          ? 'all of it'
          : '',
    ]),
  )
  const duration = durationText(performance.now() - startedAt)
  const serving = done.edges.filter(({ address }) => !done.refusedBy.includes(address))
  const served = `live on ${counted(serving.length, 'edge')} in ${duration}`
  terminal.line()
  terminal.line(`  ${counted(done.files, 'file')}, ${sizeText(done.bytes)}, ${served}`)
  terminal.line(`  root  ${done.root}`)
  printReceipts(terminal, done, receiptFile)
  printServerCode(terminal, done)
  printPages(terminal, pages, done.name)
  printAddresses(terminal, done.urls, request.network)
  printOneAddress(terminal, 'this version', done.versionUrls, request.network)
  if (done.droppedEarlier)
    terminal.line('  The earlier versions are no longer served at their own addresses.')
  terminal.line()
}

async function publishPreview(
  request: PublishRequest,
  options: PublishOptions,
  terminal: Terminal,
  openedBy: SiteKey | undefined,
): Promise<void> {
  const published = await previewFolder(request)
  const urls = readerLinks(published.urls, openedBy)
  const preview = { ...published, urls, ...(openedBy && { url: urls[0]! }) }
  const { name, cid, expiresAt, files, bytes } = preview
  await rememberPreview({ suffix: request.network.suffix, name, cid, publishedAt: Date.now() })
  const pages = await requestPages(request, published)
  if (options.json) return printJson({ ...preview, ...pages })
  printNotes(terminal, { ...preview, failedEdges: [] })
  terminal.line(
    `\n  ${counted(files, 'file')}, ${sizeText(bytes)}, as a preview until ${timeText(expiresAt)}`,
  )
  printServerCode(terminal, preview)
  if (preview.serverCode?.guardedFiles)
    terminal.line('  Everybody can find a preview, and it has only the secrets that were set with --preview.')
  printPages(terminal, pages, name)
  printAddresses(terminal, urls, request.network)
  printOneAddress(terminal, 'this branch', readerLinks(preview.branchUrls, openedBy), request.network)
  terminal.line(`\n  ${name} is unchanged. To make the preview its live version:`)
  terminal.line(`  inxt promote ${name}\n`)
}

interface RequestedPages {
  readonly startPage?: StartPage
  /** A visitor without credentials gets this answer for one of the guarded files. */
  readonly guardedPage?: StartPage & { readonly path: string }
}

/** The edge that received the upload is asked, so that no other one fetches the site for these requests. */
async function requestPages(
  { network }: PublishRequest,
  { urls: [url], holders, serverCode }: Pick<Publication, 'urls' | 'holders' | 'serverCode'>,
): Promise<RequestedPages> {
  const edge = network.edges.find(({ address }) => address === holders[0])
  if (edge === undefined || url === undefined) return {}
  const { hostname } = new URL(url)
  const startPage = await requestStartPage(edge, hostname)
  const path = serverCode?.guardedPath
  if (path === undefined) return { startPage }
  return {
    startPage,
    guardedPage: { path, ...(path === '/' ? startPage : await requestStartPage(edge, hostname, path)) },
  }
}

function printPages(
  terminal: Terminal,
  { startPage: page, guardedPage }: RequestedPages,
  name: string,
): void {
  if (guardedPage?.status === 200)
    terminal.line(
      `  ${terminal.paint('yellow', 'note')} a function runs before ${guardedPage.path}, ` +
        'and answers visitors without credentials with 200',
    )
  if (page === undefined) return
  const text = printableLines(`${page.status ?? 'no answer:'} ${page.about}`).trim()
  if (page.status !== null && page.status < 400) terminal.line(`  start page  ${text}`)
  else terminal.line(`  ${terminal.paint('yellow', 'warning')} the start page answers ${text}`)
  if (page.status !== null && page.status >= 500)
    terminal.line(`  inxt logs ${name} shows the errors of functions`)
}

const readerTexts = {
  everybody: 'is public: everybody who knows the root can download it',
  'all edges': 'is encrypted: the operators of all edges of this network can read it, and nobody else',
  'admitted edges':
    'is encrypted: the operators of the edges that your zone admits can read it, and nobody else',
}

function printServerCode(terminal: Terminal, { serverCode }: Pick<Publication, 'serverCode'>): void {
  if (serverCode === undefined) return
  const { readers, guardedFiles } = serverCode
  const guarded = guardedFiles === 0 ? '' : `, with ${counted(guardedFiles, 'guarded file')},`
  terminal.line(`  the server code${guarded} ${readerTexts[readers]}`)
}

const changesShown = 20

async function dryRun(request: PublishRequest, options: PublishOptions, terminal: Terminal): Promise<void> {
  const plan = await planPublication(request, !options.preview)
  const { name, ownership, expenses, gasWei, rentWei } = plan
  if (ownership === 'taken') process.exitCode = 1
  if (options.json) {
    const costs = expenses.map(({ what, gas, inxt }) => ({ what, gas, inxtWei: `${inxt}` }))
    return printJson({ ...plan, expenses: costs, gasWei: `${gasWei}`, rentWei: `${rentWei}` })
  }
  printNotes(terminal, { ...plan, failedEdges: [] })
  terminal.line()
  printChanges(terminal, plan.changes, changesShown)
  const owners = {
    free: `${name} is free`,
    yours: `${name} can be published by this wallet`,
    taken: terminal.paint('red', `${name} belongs to somebody else: choose another name`),
    unknown: `${name} is registered`,
  }
  terminal.line(`  ${counted(plan.files, 'file')}, ${sizeText(plan.bytes)} in all; ${owners[ownership]}`)
  if (request.network.addresses?.builtIn === undefined)
    terminal.line(`  costs ${amountText(rentWei)} INXT and about ${amountText(gasWei)} ETH for gas`)
  terminal.line('  Nothing was uploaded or sent.\n')
}

const notesShown = 20

type Notes = Pick<Publication, 'skipped' | 'foldersWithoutIndex' | 'failedEdges'>

function printNotes(terminal: Terminal, { skipped, foldersWithoutIndex, failedEdges }: Notes): void {
  const notes = [
    ...skipped.map(entry => `not published: ${skipText(entry)}`),
    ...(foldersWithoutIndex.length === 0
      ? []
      : [`not found without an index.html: ${listed(foldersWithoutIndex)}`]),
    ...failedEdges.map(address => `edge ${address} failed during the publication`),
  ]
  if (notes.length > 0) terminal.line()
  for (const note of notes.slice(0, notesShown))
    terminal.line(`  ${terminal.paint('yellow', 'note')} ${note}`)
  if (notes.length > notesShown) terminal.line(`  and ${notes.length - notesShown} more; --json lists all`)
  if (skipped.length > 0)
    terminal.line('  --include PATH publishes one of them, --hidden those whose names begin with a dot')
}
