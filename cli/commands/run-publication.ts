// Publishes a prepared site and prints the result, or one JSON object for scripts.

import { sizeText } from '../../base/bytes.ts'
import { counted, listed } from '../../base/text/counted.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { frontFaultText } from '../../client/checks/front-fault.ts'
import { durationText } from '../../client/duration-text.ts'
import {
  type PreparedSite,
  planPrepared,
  previewPrepared,
  publishPrepared,
} from '../../client/publish/prepared-site.ts'
import type { Publication } from '../../client/publish/publish.ts'
import { findFaultyFronts, type RequestedPages, requestPages } from '../../client/publish/request-pages.ts'
import { canBeIncluded, skipText } from '../../content/io/scan-folder.ts'
import { markFailed } from '../standard-streams.ts'
import { printJson, printNote, type Terminal } from '../terminal.ts'
import { printChanges } from './print-file-changes.ts'
import {
  browserUrl,
  type PublishingOptions,
  printAddresses,
  servingCount,
  timeText,
} from './publication-options.ts'
import { keepReceipts, printReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface RunOptions extends PublishingOptions {
  preview: boolean
  dryRun: boolean
}

const changesShown = 20
const notesShown = 20

const readerTexts = {
  everybody: 'is public: anyone who knows the root can download it',
  'all edges': 'is encrypted: the operators of all edges of this network can read it, and nobody else',
  'admitted edges':
    'is encrypted: the operators of the edges that your zone admits can read it, and nobody else',
}

export class PublishCommand {
  readonly #request: PreparedSite
  readonly #options: RunOptions
  readonly #terminal: Terminal

  constructor(request: PreparedSite, options: RunOptions, terminal: Terminal) {
    this.#request = request
    this.#options = options
    this.#terminal = terminal
  }

  run(startedAt: number): Promise<void> {
    if (this.#options.dryRun) return this.#dryRun()
    return this.#options.preview ? this.#preview() : this.#goLive(startedAt)
  }

  async #goLive(startedAt: number): Promise<void> {
    const { network } = this.#request
    const done = await publishPrepared(this.#request)
    warnOfExpiry(done.name, done)
    const receiptFile = await keepReceipts(done, network.suffix)
    const faultyFronts = await findFaultyFronts(this.#request, done)
    const unnamedEdges = [...done.unnamedEdges, ...faultyFronts.map(({ address }) => address)]
    const pages = await requestPages(this.#request, { ...done, unnamedEdges })
    if (this.#options.json) return printJson({ ...done, receiptFile, ...pages, faultyFronts })
    const { line, paint, table } = this.#terminal
    const storedAt = (address: string): string => {
      if (done.refusedBy.includes(address)) return 'refuses the site'
      return done.holders.includes(address) ? 'all of it' : ''
    }
    this.#printNotes(done, done.failedEdges)
    line()
    table(
      ['edge', 'resolves after', 'stores'],
      done.edges.map(({ address, resolvedMs }) => [address, durationText(resolvedMs), storedAt(address)]),
    )
    const duration = durationText(performance.now() - startedAt)
    line(
      `\n  ${sizeOf(done)}, live on ${counted(servingCount(done) - faultyFronts.length, 'edge')} in ${duration}`,
    )
    for (const { address, fault } of faultyFronts)
      line(`  ${paint('yellow', 'warning')} ${frontFaultText(fault, address, done.name)}`)
    if (faultyFronts.length > 0)
      line(`  Its operator must correct the proxy. To see whether DNS still lists it: inxt why ${done.name}`)
    if (done.unnamedEdges.length > 0)
      line(`  DNS does not list ${listed(done.unnamedEdges)}. For the reason: inxt why ${done.name}`)
    line(`  root  ${done.root}`)
    printReceipts(this.#terminal, done, receiptFile)
    this.#printServerCode(done)
    this.#printPages(pages, done.name)
    this.#printAddresses(done.urls, 'this version', done.versionUrls)
    if (done.droppedEarlier) line('  The earlier versions are no longer served at their own addresses.')
    line()
  }

  async #preview(): Promise<void> {
    const { branchLinks, ...preview } = await previewPrepared(this.#request)
    const { name, urls, expiresAt } = preview
    const { builtFor } = this.#request
    const pages = await requestPages(this.#request, preview)
    if (this.#options.json) return printJson({ ...preview, ...pages })
    const { line } = this.#terminal
    this.#printNotes(preview)
    line(`\n  ${sizeOf(preview)}, as a preview until ${timeText(expiresAt)}`)
    this.#printServerCode(preview)
    if (preview.isPrivate)
      line(`  Only those who have a link can see it. To revoke all links: inxt preview-link ${name} --revoke`)
    else if (preview.serverCode?.guardedFiles)
      line('  Anyone can find a preview, and it has only the secrets that were set with --preview.')
    this.#printPages(pages, name)
    this.#printAddresses(urls, 'this branch', branchLinks)
    if (builtFor !== undefined && builtFor !== 'production')
      return line(
        `\n  ${name} is unchanged. This build is for ${builtFor}; \`inxt publish\` builds the live version.\n`,
      )
    const who = preview.isPrivate ? ', somebody with the right to publish runs' : ''
    line(`\n  ${name} is unchanged. To make the preview its live version${who}:`)
    line(`  inxt promote ${name}\n`)
  }

  async #dryRun(): Promise<void> {
    const plan = await planPrepared(this.#request, this.#options.preview)
    const { name, ownership, expenses, gasWei, rentWei } = plan
    if (ownership === 'taken') markFailed()
    if (this.#options.json) {
      const costs = expenses.map(({ what, gas, inxt }) => ({ what, gas, inxtWei: `${inxt}` }))
      return printJson({ ...plan, expenses: costs, gasWei: `${gasWei}`, rentWei: `${rentWei}` })
    }
    const { line, paint } = this.#terminal
    this.#printNotes(plan)
    line()
    printChanges(this.#terminal, plan.changes, changesShown)
    const owners = {
      free: `${name} is free`,
      yours: `${name} can be published by this wallet`,
      taken: paint('red', plan.refusal ?? `${name} belongs to somebody else: choose another name`),
      unknown: `${name} is registered`,
    }
    line(`  ${sizeOf(plan)} in all; ${owners[ownership]}`)
    if (this.#request.network.addresses?.builtIn === undefined)
      line(`  costs ${amountText(rentWei)} INXT and about ${amountText(gasWei)} ETH for gas`)
    line('  Nothing was uploaded or sent.\n')
  }

  #printNotes(
    { skipped, foldersWithoutIndex }: Pick<Publication, 'skipped' | 'foldersWithoutIndex'>,
    failedEdges: readonly string[] = [],
  ): void {
    const { line } = this.#terminal
    const notes = skipped.map(entry => `not published: ${skipText(entry)}`)
    if (foldersWithoutIndex.length > 0)
      notes.push(`not found without an index.html: ${listed(foldersWithoutIndex)}`)
    notes.push(...failedEdges.map(address => `edge ${address} failed during the publication`))
    if (notes.length > 0) line()
    for (const note of notes.slice(0, notesShown)) printNote(this.#terminal, note)
    if (notes.length > notesShown) line(`  and ${notes.length - notesShown} more; --json lists all`)
    if (skipped.some(canBeIncluded))
      line('  --include PATH publishes an excluded file, --hidden those whose names begin with a dot')
    if (skipped.some(({ reason }) => reason === 'outside'))
      line('  To publish a file outside the folder, replace its link with a copy.')
  }

  #printServerCode({ serverCode }: Pick<Publication, 'serverCode'>): void {
    if (serverCode === undefined) return
    const { readers, guardedFiles } = serverCode
    const guarded = guardedFiles === 0 ? '' : `, with ${counted(guardedFiles, 'guarded file')},`
    this.#terminal.line(`  the server code${guarded} ${readerTexts[readers]}`)
  }

  #printPages({ startPage: page, guardedPage, noRuntime }: RequestedPages, name: string): void {
    const { line, paint } = this.#terminal
    if (noRuntime) line(`  ${paint('yellow', 'warning')} ${noRuntime.what}\n  ${noRuntime.hint}`)
    if (guardedPage?.status === 200) {
      const what = `a function runs before ${guardedPage.path}, and answers visitors without credentials with 200`
      printNote(this.#terminal, what)
    }
    if (page === undefined) return
    const text = printableLines(`${page.status ?? 'no answer:'} ${page.about}`).trim()
    if (page.status !== null && page.status < 400) line(`  start page  ${text}`)
    else line(`  ${paint('yellow', 'warning')} the start page answers ${text}`)
    if (page.status !== null && page.status >= 500 && !page.isMaintenance)
      line(`  \`inxt logs ${name}\` shows the errors of functions`)
  }

  /** Prints all of `urls`, and one of `others` under a title. */
  #printAddresses(urls: readonly string[], title: string, others: readonly string[]): void {
    printAddresses(this.#terminal, urls, this.#request.network)
    const other = browserUrl(others, this.#request.network)
    if (other !== undefined) this.#terminal.line(`  ${title}: ${other}`)
  }
}

function sizeOf({ files, bytes }: Pick<Publication, 'files' | 'bytes'>): string {
  return `${counted(files, 'file')}, ${sizeText(bytes)}`
}
