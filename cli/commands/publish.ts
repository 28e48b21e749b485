// `inxt publish`: publishes a folder and prints the result, or one JSON object for scripts.

import { setFlagsFromString } from 'node:v8'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { readerLinks, type SiteKey } from '../../client/encryption/site-key.ts'
import { rememberPreview } from '../../client/io/preview-list.ts'
import { planPublication } from '../../client/publish/dry-run.ts'
import { previewFolder } from '../../client/publish/preview.ts'
import { type Publication, type PublishRequest, publishFolder } from '../../client/publish/publish.ts'
import { skipText } from '../../content/io/scan-folder.ts'
import { findEdges } from '../open-chain.ts'
import { readProject, runBuild, siteLabel } from '../project.ts'
import { createTerminal, durationText, printJson, quiet, type Terminal } from '../terminal.ts'
import { tryFunctions } from '../try-functions.ts'
import { printChanges } from './print-file-changes.ts'
import {
  counted,
  listed,
  type PublishingOptions,
  printAddresses,
  sessionOptions,
  timeText,
} from './publication-options.ts'
import { keepReceipts, printReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface PublishOptions extends PublishingOptions {
  hidden: boolean
  include: string[]
  preview: boolean
  dryRun: boolean
  build: boolean
  encrypt: boolean
  newKey: boolean
  readerPassphraseFile?: string
}

/** Without a folder, the project in the working folder is built and published. */
async function siteOf(
  typedFolder: string | undefined,
  typedName: string | undefined,
  { build }: PublishOptions,
): Promise<Pick<PublishRequest, 'folder' | 'name' | 'ignore'> & { readonly encrypt: boolean }> {
  const project = await readProject()
  const folder = typedFolder ?? project.folder
  if (folder === undefined) {
    throw new Fault('input/invalid', 'the folder of the site is missing', {
      hint: 'Name it with the site: inxt publish ./site mysite. Or describe the project once: inxt init',
    })
  }
  const name = await siteLabel(typedName)
  const encrypt =
    project.encrypt === true && (project.name === undefined || name === (await siteLabel(undefined)))
  if (typedFolder !== undefined) return { folder, name, encrypt }
  if (build && project.build !== undefined) await runBuild(project.build)
  return { folder, name, encrypt, ignore: project.ignore ?? [] }
}

export async function publish(
  typedFolder: string | undefined,
  typedName: string | undefined,
  options: PublishOptions,
): Promise<void> {
  const startedAt = performance.now()
  const { encrypt: isProjectEncrypted, ...site } = await siteOf(typedFolder, typedName, options)
  const encrypt = options.encrypt || isProjectEncrypted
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
  const { hidden, include, newKey } = options
  const request = { ...sessionOptions(options, network, terminal), ...site, hidden, include, newKey }
  const run = (request: PublishRequest, openedBy?: SiteKey): Promise<void> => {
    if (options.dryRun) return dryRun(request, options, terminal)
    if (options.preview) return publishPreview(request, options, terminal, openedBy)
    return publishLive(request, options, terminal, { startedAt, openedBy })
  }
  if (!encrypt) {
    await tryFunctions(request, terminal)
    if (options.readerPassphraseFile === undefined && !newKey) return run(request)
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
  if (options.json) return printJson({ ...done, receiptFile })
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
  printAddresses(terminal, done.urls, request.network)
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
  if (options.json) return printJson(preview)
  printNotes(terminal, { ...preview, failedEdges: [] })
  terminal.line(
    `\n  ${counted(files, 'file')}, ${sizeText(bytes)}, as a preview until ${timeText(expiresAt)}`,
  )
  printAddresses(terminal, urls, request.network)
  terminal.line(`\n  ${name} is unchanged. To make the preview its live version:`)
  terminal.line(`  inxt promote ${name}\n`)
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
