// Remembers the migrations that a command has applied, because its failure undoes none of them.

import { Fault, isFault, withoutTerminalHint } from '../../base/fault.ts'

interface Point {
  readonly database: string
  readonly id: string
}

const textLengthMax = 2000

export class DataChanges {
  readonly #lines: string[] = []
  readonly #points: Point[] = []
  /** A sentence that says whether the live site still works. */
  liveState = ''

  get isEmpty(): boolean {
    return this.#lines.length === 0
  }

  /** A line is like "the database shop got the migrations 2.sql". `points` precede these migrations. */
  add(lines: readonly string[], points: readonly Point[] = []): void {
    this.#lines.push(...lines)
    this.#points.push(...points)
  }

  /** Adds the changes to a Fault, once, with the commands that undo them. */
  explained(error: unknown, site: string, isPreview = false): unknown {
    if (!isFault(error) || this.isEmpty) return error
    const lines = this.#lines.splice(0).join('; ').slice(0, textLengthMax)
    const points = this.#points.splice(0)
    const changed = `The ${isPreview ? 'data of previews' : 'live data'} has changed: ${lines}.`
    const meaning = `${error.meaning} ${changed} ${this.liveState}`.trim()
    const command = `inxt db restore ${site}${isPreview ? ' --preview' : ''}`
    const restores = points.map(({ database, id }) => `\n${command} --database ${database} --to ${id}`)
    const way =
      points.length === 0
        ? `\`${command}\` lists the restore points.`
        : `To return to the restore point before the migration, and lose later writes:${restores.join('')}`
    const hint = `${withoutTerminalHint(error)} The dashboard can restore the data, under "Databases".`
    const terminalHint = `${error.terminalHint} ${way}`.trimStart()
    return new Fault(error.code, error.message, { meaning, hint, terminalHint, cause: error })
  }
}
