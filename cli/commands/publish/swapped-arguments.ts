// Recognises `inxt publish NAME FOLDER`.

import { existsSync } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { typedLine } from '../../../base/io/shell.ts'

/** Rejects only arguments that could not be published anyway. Faults: config/unreadable, name/invalid. */
export function refuseSwapped(folder: string | undefined, name: string | undefined): void {
  if (folder === undefined || name === undefined || /[./\\]/.test(folder) || !existsSync(name)) return
  const advice = {
    meaning: 'The folder comes first, and the name of the site second.',
    hint: `Did you mean: ${typedLine(['inxt', 'publish', name, folder])}`,
  }
  if (!existsSync(folder)) throw new Fault('config/unreadable', `${folder}: there is no such folder`, advice)
  if (/^\.|[/\\]/.test(name)) throw new Fault('name/invalid', `${name} is not the name of a site`, advice)
}
