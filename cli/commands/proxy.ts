// `inxt proxy` and `inxt proxy`: publish a site that is nothing but its origin, and change its settings.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { readBlocksFrom } from '../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../client/network-profile.ts'
import { RuleFiles } from '../../client/proxy/origin-settings.ts'
import { type ProxySite, proxySiteFiles } from '../../client/proxy/proxy-site.ts'
import { publishRuleFiles, withFiles, writeFiles } from '../../client/proxy/publish-rule-files.ts'
import { planPublication } from '../../client/publish/dry-run.ts'
import { liveVersion } from '../../client/publish/follow-source.ts'
import { type Publication, type PublishRequest, publishFolder } from '../../client/publish/publish.ts'
import { requestStartPage } from '../../client/publish/start-page.ts'
import { liveEdges } from '../../client/status.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readInput } from '../command-caller.ts'
import { findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning, quiet } from '../terminal.ts'
import {
  counted,
  listed,
  type PublishingOptions,
  printAddresses,
  sessionOptions,
} from './publication-options.ts'
import { warnOfExpiry } from './warn-of-expiry.ts'

interface ProxyOptions extends PublishingOptions, Omit<ProxySite, 'origin' | 'fallbacks'> {
  readonly fallback?: readonly string[]
  readonly folder?: string
  readonly replace: boolean
}

export async function proxy(typed: string, origin: string, options: ProxyOptions): Promise<void> {
  const { host, tlsName, http2, fallback: fallbacks, healthPath, shield } = options
  const ca = options.ca === undefined ? undefined : await readTextFile(options.ca)
  const files = proxySiteFiles({ origin, host, tlsName, ca, http2, fallbacks, healthPath, shield })
  const name = await siteLabel(typed)
  if (options.folder !== undefined) await requireEmpty(options.folder)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const published = await withFiles(files, async folder => {
    const request = { ...sessionOptions(options, network, terminal), folder, name, isTemporary: true }
    if (!options.replace) await requireNothingLost(request)
    terminal.line()
    return publishFolder({ ...request, source: { message: 'Forward requests to the origin' } })
  })
  if (options.folder !== undefined) await writeFiles(options.folder, files)
  warnOfExpiry(name, published)
  await warnOfFailure(network, published)
  if (options.json) return printJson({ ...published, origin })
  const serving = published.edges.filter(({ address }) => !published.refusedBy.includes(address))
  terminal.line(`\n  ${name} comes from ${origin}, live on ${counted(serving.length, 'edge')}`)
  printAddresses(terminal, published.urls, network)
  terminal.line(
    options.folder === undefined
      ? '\n  For cache and access rules, run this again with --folder FOLDER, and edit the files there.\n'
      : `\n  After a change of ${join(options.folder, '_proxy.json')}: inxt publish ${options.folder} ${name}\n`,
  )
}

interface OriginOptions extends PublishingOptions {
  readonly url?: string
  readonly rules?: string
}

export async function originSettings(typed: string | undefined, options: OriginOptions): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  await using chain = await openChainFor(options)
  using blocks = readBlocksFrom(await liveEdges(network), chain)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const live = await RuleFiles.read(blocks.get, await liveVersion(network.edges, name, contenthash))
  const terminal = options.json ? quiet : createTerminal()
  if (options.url === undefined && options.rules === undefined) {
    const { origins, rules } = live.settings
    if (options.json) return printJson({ name, ...live.settings })
    // Standard output has the file alone, so that it can be edited and passed to --rules.
    createTerminal(process.stderr).line(
      `${name} has ${origins.length === 0 ? 'no origin' : `the origin ${listed(origins)}`}.`,
    )
    return terminal.line(rules.trimEnd())
  }
  const rules =
    options.rules === '-' ? await readInput() : options.rules && (await readTextFile(options.rules))
  const published = await publishRuleFiles(live.changed({ url: options.url, rules }), {
    ...sessionOptions(options, network, terminal),
    name,
    source: { message: 'Change the origin settings' },
  })
  for (const note of published.ruleNotes) printWarning(note)
  await warnOfFailure(network, published)
  if (options.json) return printJson(published)
  terminal.line(`\n  The settings of ${name} are live. To undo this: inxt rollback ${name}\n`)
}

/** Only a request shows whether the edges may contact the origin, and whether it answers. */
async function warnOfFailure({ edges }: Network, { urls: [url], holders }: Publication): Promise<void> {
  const edge = edges.find(({ address }) => address === holders[0])
  if (edge === undefined || url === undefined) return
  const { status, about } = await requestStartPage(edge, new URL(url).hostname)
  if (status === null || status >= 500)
    printWarning(printableLines(`The start page answers ${status ?? 'nothing:'} ${about}`))
}

async function requireEmpty(folder: string): Promise<void> {
  const names = await readdir(folder).catch(error => (error.code === 'ENOENT' ? [] : [folder]))
  if (names.length > 0)
    throw new Fault('input/invalid', `--folder: ${folder} exists, and is no empty folder`, {
      hint: `Name another one, or publish it as it is: inxt publish ${folder}`,
    })
}

/** The live version may have pages, or access rules without which the origin would be open to all. */
async function requireNothingLost(request: PublishRequest): Promise<void> {
  const { changes, ownership } = await planPublication({ ...request, onProgress() {} }, true)
  const lost = changes.filter(({ change }) => change !== 'added').map(({ path }) => path)
  if (lost.length === 0 || ownership === 'taken') return
  throw new Fault(
    'input/invalid',
    `${request.name} has a site already, with other content in ${listed(lost)}`,
    {
      meaning: 'Its files and its cache and access rules would be replaced, so nothing was published.',
      hint: 'Add --replace if you want that. To keep them, edit the folder of the site and run inxt publish.',
    },
  )
}
