// Publishes a prepared site and prints the result, or one JSON object for scripts.

import { sizeText } from '../../../base/bytes.ts'
import { counted, listed } from '../../../base/text/counted.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { frontFaultText } from '../../../client/checks/front-fault.ts'
import { unpaidWarnings } from '../../../client/edges/refused-sites.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import {
  type PreparedSite,
  planPrepared,
  previewPrepared,
  publishPrepared,
} from '../../../client/publish/prepared-site.ts'
import type { Publication } from '../../../client/publish/publish.ts'
import {
  pageWarnings,
  type RequestedPages,
  requestPages,
  servingAddresses,
  watchFronts,
} from '../../../client/publish/request-pages.ts'
import { browserUrl } from '../../../client/publish/site-urls.ts'
import { canBeIncluded, isWorthNoting, skipText } from '../../../content/io/scan-folder.ts'
import { markFailed } from '../../standard-streams.ts'
import { printJson, printNote, printWarning, type Terminal, warnOn } from '../../terminal.ts'
import { printChangedFiles, printChanges } from './print-file-changes.ts'
import { changesText, commandText, printLiveOutcome, printOutcome } from './print-outcome.ts'
import { type PublishingOptions, printAddresses, timeText } from './publication-options.ts'
import { keepReceipts } from './receipt.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface RunOptions extends PublishingOptions {
  preview: boolean
  dryRun: boolean
}

const changesShown = 20
const notesShown = 20

const readerTexts = {
  everybody: 'is public: anyone who knows the CID can download it',
  'all edges': 'is encrypted: the operators of all edges of this network can read it, and nobody else',
  'admitted edges':
    'is encrypted: the operators of the edges that the site admits can read it, and nobody else',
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
    const findFaultyFronts = watchFronts(this.#request)
    const done = await publishPrepared(this.#request)
    warnOfExpiry(done.name, done)
    const receiptFile = await keepReceipts(done, network.suffix)
    const faultyFronts = await findFaultyFronts(done)
    const unnamedEdges = [...done.unnamedEdges, ...faultyFronts.map(({ address }) => address)]
    const liveAt = servingAddresses({ ...done, unnamedEdges })
    const pages = await requestPages(this.#request, { ...done, unnamedEdges, liveAt })
    if ((await addressesOf(network)).contracts.EdgePayments !== undefined) {
      const { dwindlingWarnings } = await import('../../../client/publish/edge-warnings.ts')
      const found = await Promise.all([
        unpaidWarnings(network.edges, done),
        dwindlingWarnings(this.#request, done),
      ])
      for (const text of found.flat()) printWarning(text)
    }
    if (this.#options.json) return printJson({ ...done, receiptFile, ...pages, faultyFronts })
    const terminal = this.#terminal
    this.#printNotes(done)
    this.#printServerCode(done)
    this.#printPages(pages, done.name)
    for (const { address, fault } of faultyFronts) warnOn(terminal, frontFaultText(fault, address, done.name))
    if (faultyFronts.length > 0)
      terminal.line(
        `  Its operator must correct the proxy. To see whether DNS still lists it: inxt why ${done.name}`,
      )
    if (this.#options.verbose) terminal.line(`  ${sizeOf(done)} in all`)
    const duration = durationText(performance.now() - startedAt)
    printLiveOutcome(terminal, network, this.#options, {
      version: done,
      headline: `Published ${done.name} in ${duration}: ${contentText(done)}`,
      receiptFile,
      faultyEdges: faultyFronts.map(({ address }) => address),
    })
  }

  async #preview(): Promise<void> {
    const { branchLinks, ...preview } = await previewPrepared(this.#request)
    const { name, cid, urls, expiresAt, isPrivate } = preview
    const { builtFor, network } = this.#request
    const pages = await requestPages(this.#request, preview)
    if (this.#options.json) return printJson({ ...preview, ...pages })
    const terminal = this.#terminal
    this.#printNotes(preview)
    this.#printServerCode(preview)
    this.#printPages(pages, name)
    if (this.#options.verbose) {
      if (preview.changes) printChangedFiles(terminal, preview.changes)
      terminal.line(`  ${sizeOf(preview)} in all\n  CID  ${cid}`)
      printAddresses(terminal, urls, network)
      if (isPrivate)
        terminal.line(
          `  Only those who have a link can see it. To revoke all links: inxt preview-link ${name} --revoke`,
        )
    }
    if (!isPrivate && preview.serverCode?.guardedFiles)
      warnOn(terminal, 'Anyone can find a preview, and it has only the secrets that were set with --preview.')
    const others = network.edges.map(({ address }) => address).filter(one => !preview.edges.includes(one))
    if (others.length > 0) warnOn(terminal, `${listed(others)} did not confirm this preview.`)
    const canGoLive = builtFor === undefined || builtFor === 'production'
    if (!canGoLive)
      printNote(terminal, `this build is for ${builtFor}, so the live site needs one of its own`)
    const until = Number.isFinite(expiresAt) ? `, until ${timeText(expiresAt)}` : ''
    printOutcome(terminal, `Published a preview of ${name}${until}: ${contentText(preview)}`, {
      Preview: browserUrl(urls, network),
      Branch: browserUrl(branchLinks, network),
      // Without the CID, the command works only on this machine, and only until the next preview.
      'Go live': canGoLive ? commandText(['promote', name, cid], this.#options) : undefined,
    })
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

  #printNotes({ skipped, foldersWithoutIndex }: Pick<Publication, 'skipped' | 'foldersWithoutIndex'>): void {
    const { line } = this.#terminal
    const noted = skipped.filter(isWorthNoting)
    const notes = noted.map(entry => `not published: ${skipText(entry)}`)
    if (foldersWithoutIndex.length > 0)
      notes.push(`not found without an index.html: ${listed(foldersWithoutIndex)}`)
    for (const note of notes.slice(0, notesShown)) printNote(this.#terminal, note)
    if (notes.length > notesShown) line(`  and ${notes.length - notesShown} more; --json lists all`)
    if (noted.some(canBeIncluded))
      line('  --include PATH publishes an excluded file, --hidden those whose names begin with a dot')
    if (noted.some(({ reason }) => reason === 'outside'))
      line('  To publish a file outside the folder, replace its link with a copy.')
  }

  #printServerCode({ serverCode }: Pick<Publication, 'serverCode'>): void {
    if (serverCode === undefined) return
    const { readers, guardedFiles } = serverCode
    const guarded = guardedFiles === 0 ? '' : `, with ${counted(guardedFiles, 'guarded file')},`
    const text = `the server code${guarded} ${readerTexts[readers]}`
    if (readers === 'everybody') warnOn(this.#terminal, text)
    else if (this.#options.verbose) printNote(this.#terminal, text)
  }

  #printPages(pages: RequestedPages, name: string): void {
    const { startPage: page, guardedPage } = pages
    const { line } = this.#terminal
    for (const text of pageWarnings(pages)) warnOn(this.#terminal, text)
    if (guardedPage?.status === 200) {
      const what = `a function runs before ${guardedPage.path}, and answers visitors without credentials with 200`
      printNote(this.#terminal, what)
    }
    if (page === undefined || page.isUnrouted) return
    if (this.#options.verbose && page.status !== null && page.status < 400)
      line(`  start page  ${page.status} ${printableLines(page.about).trim()}`.trimEnd())
    if (page.status !== null && page.status >= 500 && !page.isMaintenance)
      line(`  \`inxt logs ${name}\` shows the errors of functions`)
  }
}

function contentText(version: Pick<Publication, 'files' | 'bytes' | 'changes'>): string {
  return version.changes === undefined ? sizeOf(version) : changesText(version.changes)
}

function sizeOf({ files, bytes }: Pick<Publication, 'files' | 'bytes'>): string {
  return `${counted(files, 'file')}, ${sizeText(bytes)}`
}
