// `inxt serve files FOLDER`: a folder as it will be served after `inxt publish`.
//
// The folder becomes blocks in a temporary store, as a publication makes them, so clean URLs, ETags, ranges and rules
// are those of the published site. SIGHUP reads the folder again; running responses end with the old version.

import { hash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import { createSieve } from '../../base/sieve-cache.ts'
import type { Settings } from '../../config/all-settings.ts'
import { formatCid, isRawCid, parseCid } from '../../content/dag/cid.ts'
import { readFile, readParts } from '../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { importFolder } from '../../content/io/import-folder.ts'
import { fileStamp, scanFiles, scanFolder, skipText } from '../../content/io/scan-folder.ts'
import type { BlockStore } from '../../content/store/block-store.ts'
import type { Content } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import { createOriginRules } from '../../edge/io/origin/origin-rules.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { checkRules } from '../../edge/sites/io/check-rules.ts'
import type { LogLine } from '../../services/functions/io/function-process.ts'
import { openLocalFunctions } from '../../services/functions/io/local-functions.ts'
import { variantsFrom } from '../http/open-compressed-variants.ts'
import { openOrigins } from '../http/origins.ts'
import { onReloadSignal } from '../io/shutdown-signal.ts'
import { openCountries } from '../usage/io/country-database.ts'

export interface SiteOptions {
  readonly folder: string
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
  readonly selection?: SelectionOptions
  /** Receives what functions of the site print; otherwise the log does. */
  readonly onFunctionLog?: (line: LogLine) => void
  /** Called when another version is served. */
  readonly onReloaded?: () => void
}

export interface ServedFolder {
  readonly handler: Handler
  /** CID of the version that is served. */
  root(): string
  /** Reads the folder again. Faults as those of `openFolder`; the last version is served on. */
  reload(): Promise<void>
  /** Another text after each change of a file that belongs to the site. Faults: config/unreadable. */
  version(): Promise<string>
}

const skippedShown = 20
/** Every host name leads to this site. */
const label = 'site'

/** Faults as those of `openFolder`. */
export async function openSiteFolder(options: SiteOptions): Promise<Handler> {
  const { log, stack } = options
  const { handler, root, reload } = await openFolder(options)
  const reloadOrLog = async (): Promise<void> => {
    try {
      await reload()
      options.onReloaded?.()
      log.info({ root: root() }, 'SIGHUP: the folder is loaded again')
    } catch (error) {
      if (!isFault(error)) throw error
      log.error({ what: error.message }, 'the folder cannot be loaded: its last version is served')
    }
  }
  stack.defer(onReloadSignal(() => void reloadOrLog()))
  return handler
}

/** Throws what the import throws, config/unreadable, content/unsupported, store/full, and config/invalid for rules. */
export async function openFolder(options: SiteOptions): Promise<ServedFolder> {
  const { folder, settings, meter, log, stack, selection = {} } = options
  const temporary = await mkdtemp(join(tmpdir(), 'inxt-site-'))
  stack.defer(() => rm(temporary, { recursive: true, force: true }))
  const store = await openDiskStore({
    folder: temporary,
    bytesMax: settings['store.bytesMax'],
    fsync: false,
    meter,
  })
  let sourcesElsewhere: readonly string[] = []
  const read = async (): Promise<CID> => {
    const scan = await scanFolder(folder, selection)
    const rules = await checkRules(folder, new Set(scan.files.keys()))
    if (rules.notes.length > 0)
      log.warn({ notes: rules.notes }, 'some rules of the site are skipped or ambiguous')
    const { skipped } = scan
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
  }
  const content = contentOver(store, settings['store.memoryBytesMax'])
  const functions = await openLocalFunctions({ ...options, label, root: () => site.root }, store.get)
  const handler = createIngress({
    functions,
    countryOf: (await openCountries(settings['clients.countries'], log)).awaited,
    suffixes: ['invalid'],
    ownHosts: [],
    sites: { find: () => site, labelOfDomain: () => label },
    pull: openOrigins(
      options,
      createOriginRules({ settings, onReload() {} }, { suffix: 'invalid', isOurs: () => false }),
      { secretsOf: functions.secretsOf },
    ),
    content,
    routes: {},
    meter,
    variants: variantsFrom({ settings, meter, log }),
    hstsS: settings['site.hstsS'],
  })
  const version = async (): Promise<string> => {
    const { files } = await scanFiles(folder, selection)
    const own = Array.from(files, ([path, { stamp }]) => `${path} ${stamp}`)
    return hash('sha256', [...own, ...sourcesElsewhere.map(fileStamp)].join('\n'))
  }
  return { handler, root: () => site.root, reload, version }
}

/** Content of a store that has all blocks. */
export function contentOver(store: Pick<BlockStore, 'get' | 'file'>, memoryBytesMax: number): Content {
  const memory = createSieve<Uint8Array>({ bytesMax: memoryBytesMax, bytesOf: ({ length }) => length })
  const get: GetBlock = async cid => {
    const key = formatCid(cid)
    const bytes = memory.get(key) ?? (await store.get(cid))
    if (bytes === undefined) throw new Fault('content/missing', `block ${key} is missing`)
    if (!memory.has(key)) memory.set(key, bytes)
    return bytes
  }
  return {
    async resolve(root, path) {
      const found = await resolvePath(get, parseCid(root), path)
      if (found.kind === 'file') return { ...found, cid: formatCid(found.cid) }
      return found.kind === 'directory' ? { ...found, cid: formatCid(found.cid) } : { kind: 'missing' }
    },
    inMemory: cid => (isRawCid(cid) ? memory.get(cid) : undefined),
    read: (_root, cid, { start, end }, signal) =>
      readFile({ get, now: realClock.now, cid: parseCid(cid), start, end, signal }),
    readParts: (_root, cid, { start, end }, signal) =>
      readParts({ get, fileOf: store.file, now: realClock.now, cid: parseCid(cid), start, end, signal }),
    block: async cid => store.get(parseCid(cid)),
  }
}
