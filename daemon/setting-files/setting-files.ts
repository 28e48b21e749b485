// Validates the files that settings name: at the start, at each reload, when a followed file changes, and
// regularly while one is faulty.
//
// The parts of an edge keep the last good content themselves. Findings become the problem `file`, so an operator learns
// of a bad file before a restart fails because of it.

import { stat } from 'node:fs/promises'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { watchFiles } from '../../base/io/file-watcher.ts'
import { startInterval } from '../../base/io/interval.ts'
import { readForSetting } from '../../base/io/setting-file.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Problems } from '../../services/health/problems.ts'
import type { Finding } from '../../services/health/warnings.ts'
import { type FileCheck, type FileSetting, fileChecks } from './file-checks.ts'

const fileSettings = Object.keys(fileChecks) as FileSetting[]
const followedSettings = fileSettings.filter(setting => fileChecks[setting].isFollowed)
/** Ends the warning soon after a file is corrected. */
const faultyCheckMs = 5000

function filesOf(setting: FileSetting, settings: Settings): readonly string[] {
  const value = settings[setting]
  return value === '' ? [] : (fileChecks[setting].filesIn?.(value) ?? [value])
}

/** Returns the errors that affect a part of a file. Throws a Fault that names the setting if a file is unusable. */
export async function checkFilesOf(setting: FileSetting, settings: Settings): Promise<string[]> {
  const errors: string[] = []
  for (const file of filesOf(setting, settings)) {
    const stats = await stat(file).catch(() => undefined)
    // A pipe can be read only once.
    if (stats !== undefined && !stats.isFile() && !stats.isDirectory()) continue
    const found = await readForSetting(setting, () => fileChecks[setting].check(file, settings))
    errors.push(...(found ?? []).map(error => `${setting}: ${error}`))
  }
  return errors
}

/** Returns the first error of each setting, and whether it prevents a first start. */
export async function findFaultyFiles(
  settings: Settings,
): Promise<{ what: string; preventsStart: boolean }[]> {
  const found = []
  for (const setting of fileSettings)
    try {
      const [what] = await checkFilesOf(setting, settings)
      if (what !== undefined) found.push({ what, preventsStart: false })
    } catch (error) {
      if (!isFault(error)) throw error
      found.push({ what: error.message, preventsStart: fileChecks[setting].isRequired?.(settings) ?? false })
    }
  return found
}

type Context = Pick<EdgeContext, 'settings' | 'log' | 'stack' | 'isProven'>

export class SettingFiles {
  readonly #log: Context['log']
  readonly #errors = new Map<FileSetting, readonly string[]>()
  readonly #inTurn = createKeyedMutex()
  /** As last given, including the values that need a restart. */
  #settings: Settings
  #problems: Problems | undefined
  #unapplied: readonly Finding[] = []
  #denyCopies: readonly Finding[] = []

  /** Throws a Fault that lists the files without which the edge cannot start. */
  static async open({ settings, log, stack, isProven }: Context): Promise<SettingFiles> {
    const files = new SettingFiles(settings, log)
    const faults: Fault[] = []
    const preventsStart = ({ isRequired, isFollowed }: FileCheck): boolean =>
      isRequired?.(settings) === true && !(isProven && isFollowed)
    for (const setting of fileSettings)
      await files.#check(setting, preventsStart(fileChecks[setting])).catch(error => {
        if (!isFault(error)) throw error
        faults.push(error)
      })
    if (faults.length === 1) throw faults[0]
    if (faults.length > 1) throw new Fault('config/invalid', faults.map(({ message }) => message).join('\n'))
    const followed = (): string[] => followedSettings.flatMap(setting => filesOf(setting, files.#settings))
    stack.use(await watchFiles(followed, file => void files.#checkAgain(files.#affectedBy(file)), log))
    const faulty = (): FileSetting[] => [...files.#errors.keys()].filter(one => !fileChecks[one].isFollowed)
    const logBug = (err: unknown): void => log.error({ err }, 'checking files failed because of a bug')
    stack.defer(startInterval(faultyCheckMs, () => files.#checkAgain(faulty()), logBug))
    return files
  }

  private constructor(settings: Settings, log: Context['log']) {
    this.#settings = settings
    this.#log = log
  }

  reportTo(problems: Problems): void {
    this.#problems = problems
    this.#report()
  }

  reportSettings(fault: Fault | undefined): void {
    // A problem leaves the server, so it ends before the first quoted value, which may be a secret.
    const what = fault?.message.split(/\n|(?<=not JSON):|(?:, not|:)? ["'[{]/)[0]
    const hint = 'Correct the settings, and restart the edge. Its log has the whole error.'
    this.#unapplied = fault
      ? [{ subject: 'settings', cause: `the settings are not applied (${what})`, hint }]
      : []
    this.#report()
  }

  reportDenyCopies(lists: readonly string[]): void {
    this.#denyCopies = lists.map(list => ({
      subject: 'deny lists',
      cause: `${list} is unusable, so its last good rules apply`,
    }))
    this.#report()
  }

  /** Never rejects. */
  reload(settings: Settings): Promise<void> {
    this.#settings = settings
    return this.#checkAgain(fileSettings)
  }

  /** The key must match the certificate, so it is checked with it. */
  #affectedBy(file: string): FileSetting[] {
    const isCertificate = file === this.#settings['dns.certificateFile']
    return followedSettings.filter(
      setting =>
        filesOf(setting, this.#settings).includes(file) || (isCertificate && setting === 'dns.keyFile'),
    )
  }

  #checkAgain(settings: readonly FileSetting[]): Promise<void> {
    return this.#inTurn('', async () => {
      for (const setting of settings) await this.#check(setting, false)
      this.#report()
    })
  }

  async #check(setting: FileSetting, isRequired: boolean): Promise<void> {
    const errors = await checkFilesOf(setting, this.#settings).catch(error => {
      if (isRequired) throw error
      if (isFault(error)) return [error.message]
      if (!this.#errors.has(setting))
        this.#log.error({ err: error, setting }, 'checking a file failed because of a bug')
      return [`${setting}: the file could not be checked`]
    })
    const known = this.#errors.get(setting) ?? []
    for (const what of errors.filter(error => !known.includes(error)))
      this.#log.warn({ what }, 'a file that a setting names has an error')
    if (errors.length === 0) this.#errors.delete(setting)
    else this.#errors.set(setting, errors)
  }

  #report(): void {
    const findings = [...this.#errors].map(([setting, [first, ...more]]) => ({
      subject: setting,
      cause: first!.split('\n')[0] + (more.length === 0 ? '' : ` (and ${more.length} more in the log)`),
    }))
    this.#problems?.setAll('file', [...this.#unapplied, ...findings, ...this.#denyCopies])
  }
}
