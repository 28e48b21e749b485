// Writes down the defaults that an edge has had because of the release that set it up. They get a file in the data
// folder, because the service often cannot write its settings file, or a tool such as Ansible replaces that.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { isFault } from '../base/fault.ts'
import { writeWhole } from '../base/io/file.ts'
import { measureMachine } from '../base/io/measure-machine.ts'
import { checkMirrored, mirrorOf } from '../base/io/state-file.ts'
import { type Settings, settingDefinitions } from '../config/all-settings.ts'
import { keptDefaultsFile } from '../config/io/kept-defaults.ts'
import { privateDefaults } from '../config/private-defaults.ts'
import type { Migration, OldFolder } from './migration.ts'

/** That of release 0.9.0. A later folder has today's defaults unless it has the file, which its operator may delete. */
const lastFormat = 2
/** Releases 0.6.0 to 0.9.0 wrote it. */
const noteFile = 'earlier-release.json'
const noteSchema = v.object({
  /** The format in which the first of them found the folder; 0 for a new one. */
  format: v.number(),
  /** Whether 0.8.0 or 0.9.0 created the folder. */
  isNew: v.optional(v.boolean()),
})
type Origin = v.InferOutput<typeof noteSchema>

export const keepDefaults: Migration = async old => {
  const { folder, format, damage } = old
  if (format !== undefined && format > lastFormat) return
  const file = join(folder, keptDefaultsFile)
  const note = await checkMirrored(join(folder, noteFile), json =>
    v.is(noteSchema, json) ? json : undefined,
  )
  const origin = note === undefined || isFault(note) ? format && { format } : note.state
  // Even an empty file is written, so that a repetition does not take the missing note for release 0.5.0.
  if (origin && !existsSync(file)) {
    const text = `${JSON.stringify(await defaultsOf(origin, old), null, 2)}\n`
    for (const copy of [mirrorOf(file), file]) await writeWhole(copy, text)
  }
  for (const name of [noteFile, mirrorOf(noteFile)]) damage.remove(name)
  damage.resolve(noteFile)
}

async function defaultsOf(
  { format, isNew }: Origin,
  { folder, settings, names }: OldFolder,
): Promise<Partial<Settings>> {
  const kept: { -readonly [K in keyof Settings]?: Settings[K] } = {}
  // Up to 0.5.0, an origin got no request that a visitor had not made.
  if (format > 0) kept['origin.defaultCheck'] = 'off'
  // Up to 0.9.0, a given or higher limit of stores also applied to databases. In 0.5.0, a lower one did not.
  const databaseBytes = settingDefinitions['functions.databaseBytesMax'].default
  const storeBytes = settings['functions.storeBytesMax']
  if (storeBytes > databaseBytes || (names?.has('functions.storeBytesMax') && format !== 2))
    kept['functions.databaseBytesMax'] = storeBytes
  if (isNew) return kept
  // Up to 0.7.0, these did not shrink with the machine. Lower ones would drop restore points and partners' copies.
  const today = privateDefaults(await measureMachine(folder))
  for (const name of ['store.bytesMax', 'functions.diskBytesMax', 'functions.storeBytesMax'] as const)
    if (today[name]! < settingDefinitions[name].default) kept[name] = settingDefinitions[name].default
  return kept
}
