// The refusal of a version whose databases lack some of its migrations.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import type { Infer } from '../../../base/schema.ts'

export const missingMigrations = v.object({
  database: v.string(),
  cause: v.string(),
  isUndone: v.optional(v.boolean()),
})
export type MissingMigrations = Infer<typeof missingMigrations>

export function lacking(database: string, names: readonly string[]): MissingMigrations {
  return {
    database,
    cause: `the database ${database} lacks the migrations ${names.join(', ').slice(0, 1000)}`,
  }
}

/** Fault publish/broken unless the list is empty. */
export function refuseMissingMigrations(site: string, missing: readonly MissingMigrations[]): void {
  if (missing.length === 0) return
  const commands = missing.map(({ database }) => `\`inxt db migrate ${site} --database ${database}\``)
  const what = missing.map(({ cause }) => cause).join('\n')
  if (missing.some(({ isUndone }) => isUndone))
    throw new Fault('publish/broken', what, {
      meaning: 'This version would repeat them, so the live version and its data stay as they are.',
      hint: `Correct or remove their files. To repeat them unchanged, run ${commands.join(' and ')} in the project.`,
    })
  throw new Fault('publish/broken', what, {
    meaning: 'The new code expects these migrations, so the live version stays as it is.',
    hint:
      `Run ${commands.join(' and ')} in the project, and try again. ` +
      'If another tool manages the schema, point migrations_dir at an empty folder.',
  })
}
