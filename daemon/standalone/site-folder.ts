// `inxt serve files FOLDER`: a folder as it will be served after `inxt publish`.
//
// The folder becomes blocks in a temporary store, as a publication makes them, so clean URLs, ETags, ranges and rules
// are those of the published site. SIGHUP reads the folder again; running responses end with the old version.

import { hash } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { installPackage } from '../../base/io/optional-packages.ts'
import { onReloadSignal } from '../../base/io/shutdown-signal.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { ignoreMistakes, type SelectionOptions } from '../../content/io/excluded-files.ts'
import { importFolder } from '../../content/io/import-folder.ts'
import { fileStamp, isWorthNoting, scanFiles, scanFolder, skipText } from '../../content/io/scan-folder.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { checkRules } from '../../edge/sites/io/check-rules.ts'
import * as features from '../../features/runtime.ts'
import { variantsFrom } from '../../services/content/open-compressed-variants.ts'
import { storedContent } from '../../services/content/stored-content.ts'
import type { FunctionRuntime } from '../../services/function-runtime.ts'
import { readLocalSecrets } from '../../services/secrets/io/local-secrets.ts'
import { shareSecrets } from '../../services/secrets/io/worker-secrets.ts'
import { type CachedSecrets, cacheSecrets } from '../../services/secrets/site-secrets.ts'
import type { LogLine } from '../../services/site-logs.ts'
import { openCountries } from '../../services/usage/io/country-database.ts'
import { openOrigins } from '../http/origins.ts'
import { shareAccessRates } from '../workers/access-rates.ts'
import { shareOrigins } from '../workers/origins.ts'
import { shareContent } from '../workers/share-content.ts'
import { folderVersion } from '../workers/worker-setup.ts'
import { originRulesOf } from './folder-origin-rules.ts'

export interface SiteOptions {
  readonly folder: string
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
  /** Returns the site anew before each reading. */
  readonly prepare?: () => Promise<SelectionOptions & { readonly folder: string }>
  /** The databases of functions belong to this folder, instead of that of the site. */
  readonly projectFolder?: string
  /** Functions and origins may use the servers of this machine. */
  readonly reachesLocalhost?: boolean
  /** Receives the warnings about the site; otherwise the log does. */
  readonly onNotes?: (notes: readonly string[]) => void
  /** Receives what functions of the site print; otherwise the log does. */
  readonly onFunctionLog?: (line: LogLine) => void
  /** Threads that serve the folder too (workers/folder-pipeline.ts). */
  readonly workers?: ThreadGroup | undefined
}

export interface ServedFolder {
  readonly handler: Handler
  /** CID of the version that is served. */
  root(): string
  /** Reads the folder again. Faults as those of `openFolder`; the last version is served on. */
  reload(): Promise<void>
  /** Returns a string that changes whenever a file of the site does. Faults: config/unreadable. */
  version(): Promise<string>
  /** Lets the background work of functions finish, and ends their processes. */
  drain(): Promise<void>
}

const runtime: FunctionRuntime = features
/** Interval at which the secrets file is reread. */
const secretsMs = 1000
const skippedShown = 20
const noStartPage = 'the folder has no index.html, so its start page is not found'
/** Every host name leads to this site. */
const label = 'site'

/** Faults as those of `openFolder`. */
export async function openSiteFolder(options: SiteOptions): Promise<ServedFolder> {
  const { log, stack } = options
  const served = await openFolder(options)
  const reloadOrLog = async (): Promise<void> => {
    try {
      await served.reload()
      log.info({ root: served.root() }, 'SIGHUP: reloading the folder')
    } catch (error) {
      if (!isFault(error)) throw error
      log.error({ what: error.message }, 'the folder cannot be loaded: its last version is served')
    }
  }
  stack.defer(onReloadSignal(() => void reloadOrLog()))
  return served
}

/** Throws what the import throws, config/unreadable, content/unsupported, store/full, and config/invalid for rules. */
export async function openFolder(options: SiteOptions): Promise<ServedFolder> {
  const { settings, meter, log, stack, workers } = options
  let selection: SelectionOptions & { readonly folder: string } = { folder: options.folder }
  const temporary = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-site-'))).path
  const store = await openDiskStore({
    folder: temporary,
    bytesMax: settings['store.bytesMax'],
    meter,
  })
  let sourcesElsewhere: readonly string[] = []
  const read = async (): Promise<CID> => {
    selection = (await options.prepare?.()) ?? selection
    const scan = await scanFolder(selection.folder, selection)
    const rules = await checkRules(selection.folder, new Set(scan.files.keys()), selection.generated)
    const hasStart =
      ['index.html', optionsFile].some(name => scan.files.has(name)) || rules.redirects.rules.length > 0
    if (!hasStart) log.warn({ folder: selection.folder }, noStartPage)
    const mistakes = ignoreMistakes(selection.folder, selection)
      .map(({ what }) => what)
      .concat(rules.mistakes)
    if (options.onNotes) options.onNotes([...mistakes, ...rules.notes, ...(hasStart ? [] : [noStartPage])])
    else for (const what of mistakes) log.warn({ what }, 'a rule of the site does not work as it is written')
    if (scan.files.has(optionsFile) && settings['functions.run'] !== 'off') {
      // A server goes on with the files, and logs why it runs no functions.
      const installing = installPackage('workerd')
      await (options.reachesLocalhost ? installing : installing.catch(withoutFault))
    }
    if (rules.notes.length > 0)
      log.warn({ notes: rules.notes }, 'some rules of the site are skipped or ambiguous')
    const skipped = scan.skipped.filter(isWorthNoting)
    if (skipped.length > 0) {
      const first = skipped.slice(0, skippedShown).map(skipText)
      log.warn({ count: skipped.length, first }, 'some files are not served')
    }
    sourcesElsewhere = scan.sourcesElsewhere
    return (await importFolder({ scan, sink: store.put })).cid
  }
  let site = { root: formatCid(await read()), sequence: 1 }
  const reload = async (): Promise<void> => {
    site = { root: formatCid(await read()), sequence: site.sequence + 1 }
    await workers?.broadcast(folderVersion, site)
  }
  const stored = storedContent(store, settings['store.memoryBytesMax'])
  const rules = originRulesOf(settings, options.reachesLocalhost)
  const secrets = localSecrets(options)
  const secretsOf = (site: string) => secrets.of(site)
  const functions = await runtime.openLocalFunctions?.(
    { ...options, rules, secrets, label, root: () => site.root },
    store.get,
  )
  const countries = await openCountries({ settings, log, stack })
  const variants = variantsFrom({ settings, meter, log })
  if (workers !== undefined) {
    workers.each(link => link.send(folderVersion, site))
    shareContent(workers, stored, stored.content, variants)
    shareSecrets(workers, secrets)
    for (const part of [functions, countries]) part?.share(workers)
  }
  const shared = workers && shareOrigins(workers, options)
  const handler = createIngress({
    accessRates: shareAccessRates(workers),
    functions,
    secretsOf,
    countryOf: countries.awaited,
    suffixes: ['invalid'],
    ownHosts: [],
    sites: { find: () => site, labelOfDomain: () => label },
    pull: openOrigins(options, rules, { secretsOf, ...(shared && { shared }) }),
    content: stored.content,
    routes: {},
    meter,
    variants,
    hstsS: settings['site.hstsS'],
  })
  const version = async (): Promise<string> => {
    const { files } = await scanFiles(selection.folder, selection)
    const own = Array.from(files, ([path, { stamp }]) => `${path} ${stamp}`)
    return hash('sha256', [...own, ...sourcesElsewhere.map(fileStamp)].join('\n'))
  }
  return { handler, root: () => site.root, reload, version, drain: async () => functions?.drain() }
}

function localSecrets({ folder, log, onNotes }: SiteOptions): CachedSecrets {
  const warned = new Set<string>()
  const warnOnce = (what: string): void => {
    if (!warned.has(what)) log.warn({ what }, 'a file of secrets may be misread')
    warned.add(what)
    onNotes?.([what])
  }
  return cacheSecrets(() => readLocalSecrets([folder, '.'], warnOnce), realClock.now, secretsMs)
}
