// Replaces an irreplaceable SQLite file that turns out to be damaged, while the process runs. The intact rows move to a
// new file, and only the rest is marked as lost (damaged-files.ts). The file must not be used meanwhile.

import { rm, stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { realClock } from './clock.ts'
import { salvagePart } from './damage-marks.ts'
import { type DamagedFiles, DamageFault, deletedText } from './damaged-files.ts'
import { clearDraft, isDamage, placeDraft, requireHeaders, suspicionFileOf } from './database.ts'

export interface SalvageSteps {
  /** Throws an error for which `isDamage` holds. Only a small file may be read in one go. */
  verify(isSmall: boolean): Promise<void>
  /** Writes the intact data to a new file, and closes both files. Returns a description of each lost part. */
  copyTo(draft: string): Promise<ReadonlyMap<string, string>>
  reopen(): Promise<void>
}

const smallBytes = 4 * 1024 * 1024
const retryMs = 60_000

export class DatabaseSalvage {
  readonly #path: string
  readonly #damage: DamagedFiles
  readonly #steps: SalvageSteps
  #unwatch: (() => void)[] = []
  #cause: string | undefined
  /** Steps that remain after a failed attempt. */
  #remaining: (() => Promise<unknown>)[] = []
  #attempt: Promise<void> | undefined
  #cancelRetry = (): void => {}
  #isClosed = false

  constructor(path: string, damage: DamagedFiles, steps: SalvageSteps) {
    this.#path = path
    this.#damage = damage
    this.#steps = steps
  }

  get isRunning(): boolean {
    return this.#cause !== undefined
  }

  /** A small file is verified and salvaged before this resolves, and a large one in the background. */
  async start(): Promise<void> {
    const path = this.#path
    const damage = this.#damage
    if (damage.list(path).some(({ part }) => part === salvagePart)) this.begin('its salvage was interrupted')
    if (await this.#isSmall()) await this.#verify()
    this.#unwatch = [
      damage.watch(path, isDeleted => (isDeleted ? this.#rescue() : this.#verify())),
      damage.watch(suspicionFileOf(path), async () => {
        this.begin('its copy for a backup failed the check')
        await rm(suspicionFileOf(path), { force: true })
      }),
    ]
  }

  begin(cause: string): void {
    if (this.isRunning || this.#isClosed) return
    const path = this.#path
    const damage = this.#damage
    const steps = this.#steps
    this.#cause = cause
    damage.mark(path, `${cause}; its intact data is being copied, which needs free disk space`, salvagePart)
    let lost: ReadonlyMap<string, string>
    this.#remaining = [
      async () => (lost = await steps.copyTo(await clearDraft(path))),
      () => damage.setAside(path, cause, lost, { isReplacedAtOnce: true }),
      () => placeDraft(path),
      () => rm(suspicionFileOf(path), { force: true }).then(() => steps.reopen()),
    ]
    this.#attempt = this.#run()
  }

  fault(): DamageFault {
    return new DamageFault(`${basename(this.#path)} is damaged, and its intact data is being copied`)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const unwatch of this.#unwatch) unwatch()
    await this.#attempt
    this.#cancelRetry()
  }

  /** The open connection still reads a deleted file. */
  async #rescue(): Promise<void> {
    this.begin(deletedText)
    await this.#attempt
  }

  async #isSmall(): Promise<boolean> {
    return (await stat(this.#path)).size <= smallBytes
  }

  async #verify(): Promise<void> {
    try {
      await requireHeaders(this.#path)
      const isSmall = await this.#isSmall()
      if (!this.isRunning && !this.#isClosed) await this.#steps.verify(isSmall)
    } catch (error) {
      if (!isDamage(error)) throw error
      this.begin(error.message)
    }
    await this.#attempt
  }

  async #run(): Promise<void> {
    const stepCount = 4
    try {
      for (; this.#remaining.length > 0; this.#remaining.shift()) await this.#remaining[0]!()
      this.#cause = undefined
      this.#damage.resolve(this.#path, salvagePart)
    } catch (err) {
      this.#damage.log.warn({ err, file: this.#path }, 'salvaging a damaged file failed')
      // A partial copy must not keep the disk full.
      if (this.#remaining.length === stepCount) await clearDraft(this.#path).catch(() => {})
      this.#cancelRetry = realClock.after(retryMs, () => (this.#attempt = this.#run()))
    }
  }
}
