// Decides what becomes of the owner's files and folders that services can write to: a volume, or with consent a copy.

import { readdir, stat } from 'node:fs/promises'
import { relative, sep } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { type Application, volumesOf } from '../service/application.ts'
import { volumeNameFor } from '../service/compose/compose-mounts.ts'
import { type Project, pathBeside } from './project.ts'

export interface FolderVolume {
  readonly name: string
  /** Whether a new volume is seeded with the folder's files. */
  readonly isSeeded: boolean
}

/** Files commonly used to keep an otherwise empty folder in Git. */
const placeholders = ['.gitkeep', '.keep', '.gitignore', '.DS_Store']

/**
 * Returns the volumes by the absolute path of their folder. A folder that is missing or empty is meant for data. It
 * stays a volume when a local run has filled it. Fault config/invalid.
 */
export async function findFolderVolumes(
  { file, compose }: Project,
  before: Application | undefined,
): Promise<ReadonlyMap<string, FolderVolume>> {
  const uses = new Map([...compose.folders].map(([path, use]) => [pathBeside(file, path), use]))
  const writable = compose.services.flatMap(({ name: service, copies }) =>
    copies.flatMap(({ from, isReadOnly }) =>
      isReadOnly || !('path' in from)
        ? []
        : { service, path: from.path, source: pathBeside(file, from.path) },
    ),
  )
  const problems = [...compose.folders.keys()]
    // An absolute path may be that of an anonymous volume, which only the image declares.
    .filter(path => !(path.startsWith('/') && compose.folders.get(path) === 'copy'))
    .filter(path => !writable.some(({ source }) => source === pathBeside(file, path)))
    .map(path => `x-inxt.folders: no service can write to ${path}`)
  const volumes = new Map<string, FolderVolume>()
  const undecided: { path: string; isFile: boolean }[] = []
  for (const { service, path, source } of writable) {
    const name = volumeNameFor(relative(pathBeside(file, '.'), source).replaceAll(sep, '/'))
    const use = uses.get(source)
    const content = await contentOf(source)
    const isKept = before !== undefined && volumesOf(before).includes(name)
    if (use === 'volume' && content === 'file') {
      problems.push(`x-inxt.folders: ${path} is not a folder`)
      undecided.push({ path, isFile: true })
    } else if (use === 'volume' || (use === undefined && (isKept || content === 'nothing'))) {
      volumes.set(source, { name, isSeeded: use === 'volume' && content === 'files' })
      if (Math.max(compose.count, compose.countMax ?? 1) > 1)
        problems.push(`services.${service}.volumes: ${path} would be a volume, which needs x-inxt.count 1`)
    } else if (use === undefined) {
      problems.push(
        `services.${service}.volumes: it can write to ${path}, and would lose that at its next start`,
      )
      undecided.push({ path, isFile: content === 'file' })
    }
  }
  if (problems.length === 0) return volumes
  const [{ path, isFile } = { path: './data', isFile: false }] = undecided
  throw new Fault('config/invalid', problems.join('\n'), {
    meaning: 'A machine cannot mount a file or folder of yours. It gets a volume or a copy.',
    hint: isFile
      ? 'If the service only reads the file, add :ro. To keep what it writes, move the file into a folder, mount ' +
        `that, and set x-inxt: { folders: { FOLDER: volume } }. ` +
        `With { ${path}: copy }, what it writes is thrown away.`
      : `If the service only reads the folder, add :ro. x-inxt: { folders: { ${path}: volume } } keeps what it ` +
        'writes, in a volume that begins with your files. ' +
        'With "copy" in place of "volume", what it writes is thrown away.',
  })
}

async function contentOf(path: string): Promise<'nothing' | 'file' | 'files'> {
  const found = await stat(path).catch(() => undefined)
  if (found === undefined) return 'nothing'
  if (!found.isDirectory()) return 'file'
  // A database that has run here leaves a folder that only its own user can read.
  const names = await readdir(path).catch(() => undefined)
  return names?.every(name => placeholders.includes(name)) ? 'nothing' : 'files'
}
