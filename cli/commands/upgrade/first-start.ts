// The upgrade of an edge, whether `inxt edge upgrade` or a new container has replaced its program
// (docs/design/operation.md). The first start of a release saves the data, and gets ready only after a smoke test.

import { existsSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { release as kernelVersion } from 'node:os'
import { join } from 'node:path'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { unlessMissing } from '../../../base/io/file.ts'
import { lockEdgeFolder } from '../../../base/io/folder-lock.ts'
import type { Log } from '../../../base/io/log.ts'
import { findProgram } from '../../../base/io/optional-packages.ts'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import { versionText } from '../../../base/io/version.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { restoreMarkIn } from '../../../services/chain/restore-mark.ts'
import { folderFormat, formatOfFolder, writeFormatMark } from '../../../services/io/folder-format.ts'
import { requireStopped } from './require-stopped.ts'
import {
  hasServed,
  readFailure,
  readNote,
  type UpgradeNote,
  upgradePaths,
  writeFailure,
  writeNote,
} from './upgrade-note.ts'
import { goBackSection, newerDataFault, restoreCommand, skippedAtStart } from './upgrade-rules.ts'

type UpgradeLog = Pick<Log, 'info' | 'warn'>

const earlierTag = 'for a container, use the earlier tag of the image (INXT_VERSION with Compose)'
/** Each attempt sends visitors to an edge that may be broken, but the cause may also pass, such as a busy machine. */
const retryMinutes = 15
/** The saved data still has what was deleted since, and takes as much space as the databases. */
const savedDays = 30

/**
 * Call it before anything changes the folder. Returns undefined unless another release has served from it last. Faults:
 * edge/not-upgraded, state/locked.
 */
export async function beginUpgrade(
  data: string,
  log: UpgradeLog,
  release = versionText(),
): Promise<Upgrade | undefined> {
  const { replaced, restoring } = upgradePaths(data)
  if (existsSync(replaced) || existsSync(restoring))
    throw new Fault('edge/not-upgraded', 'the way back from an upgrade was interrupted', {
      meaning: 'The data is a mix of two releases, so the edge does not start.',
      hint: `Run \`${restoreCommand(data)}\` again.`,
    })
  if (!existsSync(join(data, 'format.json'))) return undefined
  const format = (await formatOfFolder(data).catch(withoutFault)) ?? folderFormat
  if (format > folderFormat) throw newerDataFault(release, data)
  const isConverting = format < folderFormat
  const note = (await readNote(data)) ?? (isConverting ? guessNote(data, format) : undefined)
  if (note === undefined) return undefined
  if (!isConverting && hasServed(note, release)) return undefined

  const failure = await readFailure(data)
  const { skipBackup, skipTrial } = skippedAtStart()
  const upgrade = new Upgrade({ data, release, note, log, skipTrial })
  const hasJustFailed =
    failure?.release === release && Math.abs(Date.now() - failure.failedAt) < retryMinutes * 60_000
  if (hasJustFailed && !isConverting && !skipTrial) throw upgrade.failedFault(failure.what)
  // A restart loop must not replace the copy with data that the new release has changed.
  const isSaved =
    note.saved?.release === note.release &&
    !isConverting &&
    (note.isConverted === true || note.starting === release || failure !== undefined)
  await using stack = new AsyncDisposableStack()
  stack.defer(await lockEdgeFolder(data))
  if (isConverting) requireStopped(data)
  await upgrade.begin(format, !skipBackup && !isSaved)
  return upgrade
}

/** The restore of a backup is no upgrade, because the archive is its copy. Going back has used its copy up. */
function guessNote(data: string, format: number): UpgradeNote | undefined {
  const isRestored = existsSync(restoreMarkIn(data)) && !existsSync(upgradePaths(data).folder)
  return isRestored ? undefined : { release: `with the data format ${format}` }
}

/** Notes that this release has served from the folder. A full disk only repeats the upgrade at the next start. */
export async function noteRelease(
  data: string,
  sandbox?: EdgeStatus['sandbox'],
  release = versionText(),
): Promise<void> {
  const note = await readNote(data)
  if (note?.release === release && note.starting === undefined && sandbox === undefined) return
  await writeNote(data, { release, sandbox, kernel: kernelVersion(), saved: note?.saved }).catch(withoutFault)
}

/** Call it after `noteRelease`, when the edge serves. */
export async function deleteOldSavedData(data: string, log: UpgradeLog): Promise<void> {
  const note = await readNote(data)
  if (
    note?.saved === undefined ||
    !realClockHistory.hasAge(Date.parse(note.saved.createdAt), savedDays * 86_400_000)
  )
    return
  const { saved, outdated } = upgradePaths(data)
  // A half-deleted copy must not be restored.
  await rename(saved, outdated).catch(unlessMissing)
  await rm(outdated, { recursive: true, force: true })
  await writeNote(data, { ...note, saved: undefined })
  log.info({ savedAt: note.saved.createdAt }, 'the data from before the last upgrade is deleted')
}

interface UpgradeParts {
  readonly data: string
  readonly release: string
  readonly note: UpgradeNote
  readonly log: UpgradeLog
  readonly skipTrial: boolean
}

export class Upgrade {
  readonly #parts: UpgradeParts
  #note: UpgradeNote

  constructor(parts: UpgradeParts) {
    this.#parts = parts
    this.#note = parts.note
  }

  /** The release that has served before. */
  get from(): string {
    return this.#note.release
  }

  /** Says how to return to the earlier release. */
  get wayBack(): string {
    const start = `inxt ${this.from} again: ${earlierTag}.`
    if (!this.#note.isConverted) return `Start ${start}`
    const restore = this.#hasSavedData
      ? `run \`${restoreCommand(this.#parts.data)}\` with this release`
      : 'restore a backup from before the upgrade'
    return `Stop the edge, and ${restore}. Then start ${start} ${goBackSection}`
  }

  /** The results of the earlier release. Under another kernel, it might have lost its sandboxes too. */
  get earlierSandbox(): EdgeStatus['sandbox'] {
    return this.#note.kernel === kernelVersion() ? this.#note.sandbox : undefined
  }

  get #hasSavedData(): boolean {
    return this.#note.saved?.release === this.from && this.#note.saved.format < folderFormat
  }

  async begin(format: number, savesData: boolean): Promise<void> {
    const { data, release, log } = this.#parts
    const isConverting = format < folderFormat
    log.info({ from: this.from, to: release }, 'the edge is being upgraded')
    try {
      if (savesData) await this.#saveData(format)
      this.#note = { ...this.#note, starting: release, ...(isConverting && { isConverted: true }) }
      await writeNote(data, this.#note)
      // Without the mark, the next start would save converted data in place of the good copy.
      if (isConverting) await writeFormatMark(data, format)
    } catch (error) {
      if (!isFault(error)) throw error
      // The earlier release can open this data anyway, and an edge also starts on a full disk.
      if (!isConverting) return log.warn({ what: error.message }, 'the data is not saved before the upgrade')
      throw new Fault(
        'edge/not-upgraded',
        `the data cannot be saved before its conversion: ${error.message}`,
        {
          meaning: `The edge does not start. Its data is unchanged, so inxt ${this.from} still runs on it.`,
          hint: `Correct the cause, or go back: ${earlierTag}. If you have a recent backup, set INXT_SKIP_BACKUP=on.`,
          cause: error,
        },
      )
    }
    if (this.#note.isConverted)
      log.warn(
        { wayBack: this.wayBack },
        'the data is converted to a format that the earlier release cannot open',
      )
  }

  async #saveData(format: number): Promise<void> {
    const { data, log } = this.#parts
    await (await import('./saved-data.ts')).saveData(data)
    this.#note = { ...this.#note, saved: { release: this.from, format, createdAt: new Date().toISOString() } }
    log.info({ folder: upgradePaths(data).saved }, 'the data of the earlier release is saved')
  }

  /** Call it when the edge listens. Fault edge/not-upgraded, which the next starts repeat for a while. */
  async test(settings: Settings, status: () => EdgeStatus): Promise<void> {
    const { data, release, log, skipTrial } = this.#parts
    if (skipTrial) return
    const { findFailure, logPass, warnOfPages } = await import('./test-first-start.ts')
    const { visitsToEdge } = await import('./visits-to-edge.ts')
    const started = {
      settings,
      status,
      hasRuntime: findProgram('workerd') !== undefined,
      log,
      targets: await visitsToEdge(ownEndpoint(settings), data, settings),
    }
    const what = await findFailure(started, this.earlierSandbox)
    if (what === undefined) {
      logPass(started, { from: this.from, to: release })
      warnOfPages(started, this.wayBack).catch(err => log.warn({ err }, 'the pages of sites were not loaded'))
      return
    }
    await writeFailure(data, { release, what, failedAt: Date.now() })
      .then(() => writeNote(data, { ...this.#note, starting: undefined }))
      .catch(withoutFault)
    throw this.failedFault(what)
  }

  failedFault(what: string): Fault {
    return new Fault('edge/not-upgraded', `inxt ${this.#parts.release} has failed its smoke test: ${what}`, {
      meaning: `The edge does not serve. Its data was ${this.#note.isConverted ? '' : 'not '}converted.`,
      hint: `${this.wayBack} A start after ${retryMinutes} minutes repeats the test, and INXT_SKIP_TRIAL=on skips it.`,
    })
  }
}
