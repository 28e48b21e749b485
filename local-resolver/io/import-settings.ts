// Saves imported settings in the configuration file, with a copy of the previous one.

import { lstatSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, type Modes } from '../../base/io/file.ts'
import type { GivenSettings } from '../resolver-settings.ts'
import { changedYaml } from '../yaml-settings.ts'
import { accessOf, parseConfiguration } from './configuration-file.ts'
import { readAsOwner, writeAsOwner } from './files-as-owner.ts'

export interface PreviousFile {
  readonly file: string
  readonly access: Modes
  /** Undefined if there is no file. */
  readonly text: string | undefined
}

/** Fault config/unreadable. */
export async function readPrevious(file: string): Promise<PreviousFile> {
  const text = await readAsOwner(file, fileLimits.text)
  return { file, access: accessOf(await stat(file).catch(() => undefined)), text }
}

/** Returns the text with the changes, if the resolver can read that. Fault config/invalid. */
export async function importedText(previous: PreviousFile, changes: GivenSettings): Promise<string> {
  const { file } = previous
  const text = changedYaml(previous.text ?? '', changes, file)
  if (Buffer.byteLength(text) > fileLimits.text) {
    throw new Fault('config/invalid', `${file} would be larger than ${sizeText(fileLimits.text)}`, {
      hint: 'Move some of its rules or records into files, and import again.',
    })
  }
  await parseConfiguration(text, file)
  return text
}

/**
 * `files` are texts by the names that they get beside the configuration. Returns the path of the copy, or undefined if
 * there was no file. Faults: state/unwritten, store/full.
 */
export async function saveImport(
  previous: PreviousFile,
  text: string,
  files: ReadonlyMap<string, string>,
): Promise<string | undefined> {
  const { file, access } = previous
  const copy = previous.text === undefined ? undefined : unusedCopy(file)
  if (copy !== undefined) await writeAsOwner(copy, previous.text!, access)
  // A running resolver must find these files as soon as the configuration names them.
  for (const [name, content] of files) await writeAsOwner(join(dirname(file), name), content, access)
  await writeAsOwner(file, text, access)
  return copy
}

function unusedCopy(file: string): string {
  for (let number = 1; ; number++) {
    const path = `${file}.before-import${number === 1 ? '' : `-${number}`}`
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return path
  }
}
