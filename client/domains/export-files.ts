// Reads exports from the disk: one file, or all of a folder.

import { readdir, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { zoneFileContent } from '../../resolver/zone/io/zone-file-with-includes.ts'
import { zoneLimits } from '../../resolver/zone/zone-limits.ts'
import { zoneNameOf } from './export-name.ts'
import { type ImportedZone, readExport } from './read-export.ts'

export interface ExportFile {
  readonly domain: string
  readonly zone: ImportedZone
  /** Absolute paths of the files that it includes. */
  readonly included: readonly string[]
}

export const exportsMax = 1000

/** Without `domain`, the file tells the name of its zone. Faults: config/*, bytes/too-large. */
export function readExportFile(file: string, domain?: string): ExportFile {
  const read = (path: string) => ({ file: path, text: zoneFileContent(path).toString('latin1') })
  const source = read(file)
  const name = domain ?? zoneNameOf(source)
  const included: string[] = []
  const zone = readExport(source, parseName(name), (path, from) => {
    included.push(resolve(dirname(from ?? file), path))
    return read(included.at(-1)!)
  })
  return { domain: name, zone, included }
}

/** Returns the files of a folder but the hidden ones. Faults: config/unreadable, input/invalid, bytes/too-large. */
export async function exportsIn(folder: string, onWarning?: (text: string) => void): Promise<string[]> {
  const names = await readdir(folder).catch(cause => Promise.reject(unreadable(folder, cause)))
  const paths = names.filter(name => !name.startsWith('.')).map(name => join(folder, name))
  const hint = 'Divide the files among several folders.'
  if (paths.length > exportsMax)
    throw new Fault('input/invalid', `${folder} has more than ${exportsMax} files`, { hint })
  const files: string[] = []
  let bytes = 0
  for (const path of paths.sort()) {
    // A broken link is reported when it is read.
    const found = await stat(path).catch(() => undefined)
    bytes += found?.size ?? 0
    if (found === undefined || found.isFile()) files.push(path)
    else onWarning?.(`${path} is not a file, and is left out`)
  }
  if (bytes > zoneLimits.textBytesMax)
    throw new Fault('bytes/too-large', `${folder} has more than ${sizeText(zoneLimits.textBytesMax)}`, {
      hint,
    })
  if (files.length > 0) return files
  throw new Fault('input/invalid', `${folder} has no files`, {
    hint: 'Export each zone at its provider, and save the files in this folder.',
  })
}
