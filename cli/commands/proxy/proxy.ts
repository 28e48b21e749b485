// `inxt proxy`: publishes a site that forwards every request to an origin, and shows or changes its settings.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { ownEdgeAddress } from '../../../base/io/own-edge.ts'
import { counted, listed } from '../../../base/text/counted.ts'
import { printableJson } from '../../../base/text/printable-text.ts'
import { readOriginHealth } from '../../../client/health/origin-health.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { withDefaultShield } from '../../../client/proxy/default-shield.ts'
import type { OriginChange } from '../../../client/proxy/origin-settings.ts'
import { type ProxySite, proxySiteFiles } from '../../../client/proxy/proxy-site.ts'
import { writeFiles } from '../../../client/proxy/publish-rule-files.ts'
import { changeOrigin, proxySite, readOrigin } from '../../../client/proxy/site-origin.ts'
import { hasAssetRule } from '../../../client/proxy/uncached-assets.ts'
import { readAssetNote } from '../../../client/usage/site-statistics.ts'
import { originAddress } from '../../../config/web-server.ts'
import { findingText, mistakesIn } from '../../../edge/sites/file-mistakes.ts'
import { parseProxyFile, proxyFileName } from '../../../edge/sites/proxy-file.ts'
import { printHealth } from '../../print-health.ts'
import { readInput } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning, quiet } from '../../terminal.ts'
import { commandText } from '../publish/print-outcome.ts'
import {
  type PublishingOptions,
  printAddresses,
  servingCount,
  sessionOptions,
} from '../publish/publication-options.ts'
import { warnOfExpiry } from '../publish/warn-of-expiry.ts'

type SharedOptions = PublishingOptions & Pick<OriginChange, 'concurrency'>

interface ProxyOptions extends SharedOptions, Omit<ProxySite, 'origin' | 'fallbacks' | 'concurrency'> {
  readonly fallback?: readonly string[]
  readonly folder?: string
  readonly replace: boolean
}

export async function proxy(typed: string, origin: string, options: ProxyOptions): Promise<void> {
  const { host, tlsName, http2, fallback: fallbacks, check, healthPath, shield } = options
  const concurrency = options.concurrency === 'automatic' ? undefined : options.concurrency
  const ca = options.ca === undefined ? undefined : await readTextFile(options.ca)
  const given = { origin, host, tlsName, ca, http2, fallbacks, check, healthPath, shield, concurrency }
  // Errors in the options come before any use of the network.
  proxySiteFiles(given)
  const name = await siteLabel(typed)
  if (options.folder !== undefined) await requireEmpty(options.folder)
  const network = await findEdges(options)
  // Other edges reach a web server of this machine through its edge.
  const front = URL.parse(origin)?.hostname === originAddress ? ownEdgeAddress() : undefined
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const request = { ...sessionOptions(options, network, terminal), site: name }
  const settings = await withDefaultShield(request, { ...given, shield: front ?? shield })
  const published = await proxySite({ ...request, settings, replace: options.replace })
  if (options.folder !== undefined) await writeFiles(options.folder, proxySiteFiles(settings))
  warnOfExpiry(name, published)
  const hasCheck = (check ?? healthPath) !== undefined
  const health = check === 'none' ? [] : await readOriginHealth(request, { isNew: true, hasCheck })
  if (options.json) return printJson({ ...published, origin, health })
  terminal.line(`\n  ${name} comes from ${origin}, live on ${counted(servingCount(published), 'edge')}`)
  printAddresses(terminal, published.urls, network)
  if (settings.shield === true && shield === undefined)
    terminal.line(
      '  The edge nearest to the origin is its shield, and relays for the others. --no-shield turns that off.',
    )
  printHealth(terminal, health)
  terminal.line(
    options.folder === undefined
      ? '\n  `inxt rule add` protects it. For cache rules, save the settings, edit them, and publish them:\n' +
          `    inxt proxy ${name} > _proxy.json\n    inxt proxy ${name} --rules _proxy.json\n`
      : `\n  After a change of ${join(options.folder, '_proxy.json')}: inxt publish ${options.folder} ${name}\n`,
  )
}

interface OriginOptions extends SharedOptions {
  readonly url?: string
  readonly cacheAssets?: string
  readonly rules?: string
  readonly errorPage?: string
}

export async function originSettings(typed: string | undefined, options: OriginOptions): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const request = { ...sessionOptions(options, network, terminal), site: name }
  const { url, concurrency, cacheAssets } = options
  if ((url ?? concurrency ?? cacheAssets ?? options.rules ?? options.errorPage) === undefined) {
    const settings = await readOrigin(request)
    const { origins, rules } = settings
    const health =
      origins.length === 0
        ? []
        : await readOriginHealth(request, { hasCheck: namesCheck(rules) && process.stdin.isTTY })
    if (options.json) return printJson({ name, ...settings, health })
    // Standard output has the file alone, so that it can be edited and passed to --rules.
    createTerminal(process.stderr).line(
      `${name} has ${origins.length === 0 ? 'no origin' : `the origin ${listed(origins)}`}.`,
    )
    printHealth(createTerminal(process.stderr), health)
    const uncached = origins.length > 0 && !hasAssetRule(rules) && (await readAssetNote(request))
    if (uncached) printWarning(uncached)
    for (const mistake of mistakesIn(proxyFileName, rules)) printWarning(findingText(proxyFileName, mistake))
    // The terminal escapes carriage returns and tabs, and the result would not be JSON.
    return terminal.line(printableJson(rules.trimEnd()).replaceAll('\r\n', '\n').replaceAll('\t', '  '))
  }
  const rules =
    options.rules === '-' ? await readInput() : options.rules && (await readTextFile(options.rules))
  const errorPage = options.errorPage && (await readTextFile(options.errorPage))
  const published = await changeOrigin({ ...request, url, concurrency, cacheAssets, rules, errorPage })
  const hasCheck = namesCheck(rules ?? '')
  const health = await readOriginHealth(request, { isNew: hasCheck || url !== undefined, hasCheck })
  if (options.json) return printJson({ ...published, health })
  printHealth(terminal, health)
  const undo = published.undoArgs ? ` To undo this: ${commandText(published.undoArgs, options)}` : ''
  terminal.line(`\n  The settings of ${name} are live.${undo}\n`)
}

function namesCheck(rules: string): boolean {
  const origins = Object.values(parseProxyFile(rules).settings?.origins ?? {})
  return origins.some(({ check, healthPath }) => (check ?? healthPath ?? 'none') !== 'none')
}

async function requireEmpty(folder: string): Promise<void> {
  const names = await readdir(folder).catch(error => (error.code === 'ENOENT' ? [] : [folder]))
  if (names.length > 0)
    throw new Fault('input/invalid', `--folder: ${folder} exists, and is not an empty folder`, {
      hint: `Choose another one, or publish it as it is: inxt publish ${folder}`,
    })
}
