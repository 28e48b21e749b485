// The zones of a standalone server, which are loaded from zone files and replaced when the files change.
//
// A valid new version replaces the old one between two queries: a zone is an immutable snapshot, and the set of zones a
// new array. A version with errors is logged, and the old one stays. A zone that cannot be loaded at the start is
// answered with SERVFAIL, and the others are served. Files are read on another thread (zone-reader.ts).

import { Fault, isFault } from '../../../base/fault.ts'
import { type Clock, realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import { isOpenForWriting } from '../../../base/io/open-for-writing.ts'
import type { Freshness, ZoneLifetime } from '../../dnssec/validate-zone.ts'
import { type Name, nameText } from '../../wire/name.ts'
import { isLaterSerial } from '../serial.ts'
import { createUnavailableZone, type Zone } from '../zone.ts'

export interface ZoneFile {
  readonly apex: Name
  readonly file: string
}

export interface ZoneVersion {
  readonly zone: Zone
  readonly serial: number
  readonly records: number
  /** Likely mistakes that do not invalidate the zone, one sentence each. */
  readonly warnings: readonly string[]
  /** Returns the remaining lifetime of the signatures at a time in seconds; undefined for an unsigned zone. */
  readonly life: ((nowS: number) => ZoneLifetime) | undefined
  /** Covers the zone file and its includes. */
  readonly digest: string
  readonly included: readonly string[]
}

/**
 * Reads a zone file; resolves to undefined if its digest is still `known`. Rejects with Fault `config/unreadable`, or
 * `config/invalid` with one line for each error.
 */
export type ReadZone = (zone: ZoneFile, known: string | undefined) => Promise<ZoneVersion | undefined>

export interface ZoneFiles {
  /** Returns all served zones. It is the same array until a zone is replaced. */
  zones(): readonly Zone[]
  /** The zones that are loaded. */
  versions(): readonly (ZoneVersion & ZoneFile)[]
  /** All files that zones are made of. */
  files(): readonly string[]
  /** Loads the zones that `file` belongs to, or all zones. Never rejects: errors are logged. */
  reload(file?: string): Promise<void>
}

interface Entry extends ZoneFile {
  version: ZoneVersion | undefined
  zone: Zone
  /** Last logged state of the signatures. */
  freshness: Freshness | undefined
}

/** Signatures last for days. */
const lifeCheckMs = 3_600_000

/** Throws Fault `config/unreadable` or `config/invalid` with all errors if no zone can be loaded. */
export async function openZoneFiles(
  files: readonly ZoneFile[],
  read: ReadZone,
  log: Log,
  clock: Pick<Clock, 'after'> = realClock,
  wallNow: () => number = Date.now,
): Promise<ZoneFiles> {
  const repeated = files.find(({ apex }, i) => files.findIndex(other => other.apex === apex) < i)
  if (repeated !== undefined)
    throw new Fault('config/invalid', `the zone ${nameText(repeated.apex)} has two files`)
  const entries = files.map<Entry>(file => {
    return { ...file, version: undefined, zone: createUnavailableZone(file.apex), freshness: undefined }
  })
  await loadFirst(entries, read, log)
  for (const { apex, version } of entries) logWarnings(apex, version, log)
  const checkLives = (): void => {
    for (const entry of entries) logFreshness(entry, wallNow(), log)
    clock.after(lifeCheckMs, checkLives)
  }
  checkLives()
  let zones = entries.map(({ zone }) => zone)
  const replace = async (entry: Entry): Promise<void> => {
    const version = await read({ apex: entry.apex, file: entry.file }, entry.version?.digest)
    if (version === undefined) return
    logReplaced(entry, version, log)
    Object.assign(entry, { version, zone: version.zone, freshness: undefined })
    zones = entries.map(({ zone }) => zone)
    logWarnings(entry.apex, version, log)
    logFreshness(entry, wallNow(), log)
  }
  const reload = async (file?: string): Promise<void> => {
    const affected = entries.filter(entry => file === undefined || filesOf(entry).includes(file))
    await Promise.all(affected.map(entry => replace(entry).catch(error => logRefused(entry, error, log))))
  }
  // One at a time: the later of two reads of a file must win.
  let work = Promise.resolve()
  return {
    zones: () => zones,
    versions: () =>
      entries.flatMap(({ apex, file, version }) => (version ? [{ apex, file, ...version }] : [])),
    files: () => [...new Set(entries.flatMap(filesOf))],
    reload: file => (work = work.then(() => reload(file))),
  }
}

function filesOf({ file, version }: Entry): readonly string[] {
  return [file, ...(version?.included ?? [])]
}

async function loadFirst(entries: readonly Entry[], read: ReadZone, log: Log): Promise<void> {
  const failures: { entry: Entry; fault: Fault }[] = []
  const load = async (entry: Entry): Promise<void> => {
    const { apex, file } = entry
    try {
      if ((await isOpenForWriting(file)) === true) {
        throw new Fault('config/unreadable', `${file}: a program is still writing the file`)
      }
      entry.version = (await read({ apex, file }, undefined))!
      entry.zone = entry.version.zone
    } catch (fault) {
      if (!isFault(fault)) throw fault
      failures.push({ entry, fault })
    }
  }
  await Promise.all(entries.map(load))
  failures.sort((a, b) => entries.indexOf(a.entry) - entries.indexOf(b.entry))
  if (failures.length > 0 && failures.length === entries.length) {
    throw new Fault(failures[0]!.fault.code, failures.map(({ fault }) => fault.message).join('\n'))
  }
  for (const { entry, fault } of failures) logRefused(entry, fault, log)
}

function logReplaced({ apex, version: old }: Entry, { serial, records }: ZoneVersion, log: Log): void {
  const zone = nameText(apex)
  if (old !== undefined && !isLaterSerial(serial, old.serial)) {
    const text = 'a zone changed without a higher serial: secondaries keep the old version'
    log.warn({ zone, from: old.serial, to: serial }, text)
  }
  if (old !== undefined && 2 * records < old.records) {
    log.warn({ zone, before: old.records, records }, 'a zone lost more than half of its records')
  }
  log.info({ zone, from: old?.serial, to: serial, records }, 'a zone was replaced')
}

function logWarnings(apex: Name, version: ZoneVersion | undefined, log: Log): void {
  for (const warning of version?.warnings ?? []) log.warn({ zone: nameText(apex) }, warning)
}

const freshnessTexts = {
  warning: 'a third of the lifetime of the signatures is left: sign the zone again',
  alarm: 'a tenth of the lifetime of the signatures is left: sign the zone again',
  expired: 'the signatures have expired: validating resolvers reject the zone',
} as const

/** Logs each step once. `inxt domain zone check` uses the same limits. */
function logFreshness(entry: Entry, now: number, log: Log): void {
  const life = entry.version?.life?.(now / 1000)
  if (life === undefined || life.freshness === entry.freshness) return
  entry.freshness = life.freshness
  if (life.freshness === 'fresh') return
  const level = life.freshness === 'warning' ? 'warn' : 'error'
  const endsAt = new Date(Math.round(life.endsAtS) * 1000).toISOString()
  log[level]({ zone: nameText(entry.apex), file: entry.file, endsAt }, freshnessTexts[life.freshness])
}

function logRefused({ apex, file, version }: Entry, error: unknown, log: Log): void {
  const zone = nameText(apex)
  if (isFault(error)) for (const line of error.message.split('\n')) log.error({ zone, file }, line)
  else log.error({ err: error, zone, file }, 'loading a zone file failed')
  const served = version === undefined ? 'queries for the zone get SERVFAIL' : 'the old version stays in use'
  log.error({ zone, file }, `a zone file has errors: ${served}`)
}
