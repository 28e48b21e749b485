// `inxt resolver import`: takes over the settings of AdGuard Home or Pi-hole.

import { realpath } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { isFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { poll } from '../../../base/io/poll.ts'
import { withoutKeys } from '../../../base/text/endpoint-url.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import { readExport } from '../../../local-resolver/import/io/read-export.ts'
import { refusedClients } from '../../../local-resolver/import/io/refused-clients.ts'
import { mergeImport } from '../../../local-resolver/import/merge-import.ts'
import { digestOf, parseConfiguration } from '../../../local-resolver/io/configuration-file.ts'
import { importedText, readPrevious, saveImport } from '../../../local-resolver/io/import-settings.ts'
import { mergeSettings } from '../../../local-resolver/resolver-settings.ts'
import { markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type ImportReport, printImport, type RunningResolver } from './import-report.ts'
import { resolverConfigurationFile } from './installed-paths.ts'
import { offerPageSecret } from './offer-page-secret.ts'

export interface ImportOptions {
  readonly config?: string
  readonly page?: string
  readonly dryRun: boolean
}

/** The resolver first reads the lists that are files. */
const appliedWithinMs = 20_000
/** The resolver has noticed a changed file after this time. */
const noticedMs = 2500

export async function resolverImport(
  source: string,
  options: ImportOptions & { json: boolean },
): Promise<void> {
  const report = await importSettings(source, options)
  if (report.resolver?.state === 'refused') markFailed()
  if (options.json) printJson(report)
  else printImport(createTerminal(), report)
}

/** Faults: config/unreadable, config/invalid, state/unwritten. */
export async function importSettings(source: string, options: ImportOptions): Promise<ImportReport> {
  const converted = await readExport(source)
  const file = resolve(options.config ?? (await resolverConfigurationFile()))
  const previous = await readPrevious(file)
  const before = previous.text === undefined ? {} : await parseConfiguration(previous.text, file)
  const { queryLog, logDays } = mergeSettings({}, before)
  const merged = mergeImport(before, converted, queryLog === 'off' ? 0 : logDays)
  const { changes, files, replaced } = merged
  const settings = mergeSettings({}, { ...before, ...changes })
  const omissions = [...merged.omissions, ...refusedClients(converted, settings.allow)]
  const text = await importedText(previous, changes)
  const isSaved = !options.dryRun && Object.keys(changes).length > 0
  const copy = isSaved ? await saveImport(previous, text, files) : undefined
  return {
    program: converted.program,
    file,
    isSaved,
    copy: copy ?? null,
    files: [...files.keys()].map(name => join(dirname(file), name)),
    changes: Object.entries(changes).map(([setting, value]) => {
      const earlier = before[setting as keyof typeof before]
      if (typeof value !== 'object') return { setting, value }
      const known = new Set([earlier ?? []].flat().map(entry => JSON.stringify(entry)))
      return { setting, entries: value.filter(entry => !known.has(JSON.stringify(entry))).length }
    }),
    replaced,
    omissions: omissions.map(one => (one.entry ? { ...one, entry: withoutKeys(one.entry) } : one)),
    servesOthers: settings.allow.length > 0 && settings.listen.length > 0,
    resolver: isSaved ? await watchResolver(file, text, options.page ?? settings.page) : null,
  }
}

/** Waits until the resolver with the page at `page` has applied or refused the new `text` of the file. */
async function watchResolver(file: string, text: string, page: string): Promise<RunningResolver> {
  if (page === 'off') return { state: 'unknown', reason: 'its page is off' }
  const resolver = offerPageSecret(parseListenAddress('--page', page, 5380, true))
  const wanted = digestOf(await parseConfiguration(text, file))
  const real = (path: string): Promise<string> => realpath(path).catch(() => path)
  const noticedAt = performance.now() + noticedMs
  const check = async (): Promise<RunningResolver | undefined> => {
    const { access, configuration } = await callEdge(resolver, resolverApi.status)
    if (!access.isAdmitted) return { state: 'unknown', reason: 'it runs as another user' }
    if ((await real(configuration.file)) !== (await real(file)))
      return { state: 'elsewhere', reason: configuration.file }
    const { digest, problem } = configuration
    if (digest === wanted) return { state: 'applied' }
    // Until the resolver has noticed the change, a problem may refer to the previous file.
    return problem && performance.now() > noticedAt ? { state: 'refused', reason: problem } : undefined
  }
  try {
    const result = await poll({ withinMs: appliedWithinMs, pauseMs: 200 }, check)
    return result ?? { state: 'unknown', reason: 'it is still reading it' }
  } catch (error) {
    if (!isFault(error)) throw error
    const { code, message } = error
    return code === 'net/unreachable' ? { state: 'absent' } : { state: 'unknown', reason: message }
  }
}
