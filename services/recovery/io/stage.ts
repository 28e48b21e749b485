// A restore prepares all files in a folder of its own, the stage, and then notes its plan there. Without a plan, a
// repeated restore begins again. With one, it continues, and each remaining step can be done twice.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import {
  fileLimits,
  isSystemError,
  makeFolder,
  readJson,
  syncFolder,
  unlessMissing,
  unwritten,
  writeWhole,
} from '../../../base/io/file.ts'
import { flushTree } from '../../../base/io/flush-files.ts'
import { printableText } from '../../../base/text/printable-text.ts'

const stageName = '.restore'
const planName = 'plan.json'

export class Stage<Plan> {
  /** Has the layout of an archive. */
  readonly path: string
  readonly #data: string
  readonly #command: string

  /** Only the same `command` continues a restore. */
  constructor(data: string, command: string) {
    this.path = join(data, stageName)
    this.#data = data
    this.#command = command
  }

  /** Returns the plan of an interrupted restore. Fault input/invalid if another command has made it. */
  async readPlan(): Promise<Plan | undefined> {
    const json = await readJson(join(this.path, planName), fileLimits.large).catch(withoutFault)
    if (!json) return undefined
    const { command, plan } = json as { command: string; plan: Plan }
    if (command === this.#command) return plan
    throw new Fault('input/invalid', `${this.#data} has another restore, which was interrupted.`, {
      hint: `Finish it with \`${printableText(`${command}`)}\`, or move the folder away.`,
    })
  }

  /** `others` are the paths outside the data folder that the restore writes. Fault input/invalid. */
  async requireNoEdge(others: readonly string[]): Promise<void> {
    const names = await fs.readdir(this.#data).catch(() => [])
    const isUsed = names.some(name => name !== stageName && name !== 'lost+found')
    const taken = others.find(existsSync)
    if (!isUsed && taken === undefined) return
    throw new Fault('input/invalid', isUsed ? `${this.#data} is not empty.` : `${taken} exists already.`, {
      meaning: 'A restore overwrites nothing, because the files may be the keys of another edge.',
      hint: 'Move it away, or choose other paths with --data and --config.',
    })
  }

  /** Leaves nothing behind if `fill` fails. */
  async prepare(fill: () => Promise<Plan>): Promise<Plan> {
    try {
      await this.remove()
      await makeFolder(this.#data)
      await fs.chmod(this.#data, 0o700)
      await fs.mkdir(this.path)
      const plan = await fill()
      await flushTree(this.path)
      const text = JSON.stringify({ command: this.#command, plan })
      await writeWhole(join(this.path, planName), text, { file: 0o600 })
      return plan
    } catch (error) {
      await this.remove().catch(() => {})
      throw isSystemError(error) ? unwritten(this.#data, error) : error
    }
  }

  /** Moves the data into place, and then calls `writeOthers`, unless all that has been done. */
  async place(writeOthers: () => Promise<void>): Promise<void> {
    const staged = join(this.path, 'data')
    try {
      // Later the folder belongs to the user of the edge, who must not choose what root writes.
      if ((await fs.lstat(this.path)).uid !== process.getuid!()) return
      const names = await fs.readdir(staged).catch(unlessMissing)
      if (names === undefined) return
      for (const name of names) await fs.rename(join(staged, name), join(this.#data, name))
      await syncFolder(this.#data)
      await writeOthers()
      await fs.rmdir(staged)
      await syncFolder(this.path)
    } catch (error) {
      throw isSystemError(error) ? unwritten(this.#data, error) : error
    }
  }

  remove(): Promise<void> {
    return fs.rm(this.path, { recursive: true, force: true })
  }
}
