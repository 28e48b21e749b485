// Reads the state of an edge: the files that data-files.ts counts to it, the secrets of sites, and the settings.

import { readdirSync, type Stats, statSync } from 'node:fs'
import { access, constants, stat } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, isSystemError, readBytes, unlessMissing, unreadable } from '../../../base/io/file.ts'
import { inSlice } from '../../../base/io/yield.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { isSecretSpace } from '../../key-value/value-spaces.ts'
import type { ValueStore } from '../../key-value/value-store.ts'
import { isState } from '../data-files.ts'
import type { StateSource } from '../state-changes.ts'
import { namedFiles } from './write-backup.ts'

/** Begins the name of a file with the rows of one space. No path of a data folder does. */
export const secretsPrefix = '/secrets/'

/** Begins the name of a file that an archive has beside `data/`. */
export const outsidePrefix = '/outside/'
/** A larger file that a setting names, such as a database of countries, is only in the daily backup. */
const outsideBytesMax = 1024 * 1024

/** Returns the paths of the settings file and of the files that it names, by their names in an archive. */
export function outsideFiles(config: string | undefined, settings: Settings, data: string) {
  const named = namedFiles(settings, data).map(({ name, path }) => [`files/${name}`, path] as const)
  return new Map(config === undefined ? [] : [['edge.json', config], ...named])
}

const stampOf = ({ ino, size, mtimeMs }: Stats): string => `${ino} ${size} ${mtimeMs}`

export type SecretRow = readonly [key: string, version: number, valueInBase64: string]

/** `opened` has the secrets as they are on the disk. Faults: config/unreadable, net/unreachable. */
export function stateSourceOf(
  data: string,
  opened: () => ValueStore | undefined,
  outside: () => ReadonlyMap<string, string> = () => new Map(),
): StateSource {
  const values = (): ValueStore => {
    const store = opened()
    if (store === undefined) throw new Fault('net/unreachable', 'this edge is starting')
    return store
  }
  const keysOf = (space: string) => values().list(space, { prefix: '', after: '', countMax: 1_000_000 })
  return {
    async stamps() {
      const stamps = await stampsOfFiles(data)
      for (const space of values().sites().filter(isSecretSpace)) {
        await inSlice()
        stamps.set(secretsPrefix + space, `${(await keysOf(space)).map(one => [one.key, one.version])}`)
      }
      for (const [name, path] of outside()) {
        // The daily backup reports a file that cannot be read.
        const stats = await access(path, constants.R_OK)
          .then(() => stat(path))
          .catch(() => undefined)
        if (stats?.isFile() && stats.size <= outsideBytesMax) stamps.set(outsidePrefix + name, stampOf(stats))
      }
      return stamps
    },
    async read(name) {
      const path = name.startsWith(outsidePrefix)
        ? outside().get(name.slice(outsidePrefix.length))
        : join(data, name)
      if (!name.startsWith(secretsPrefix))
        return path === undefined ? path : readBytes(path, fileLimits.large)
      const space = name.slice(secretsPrefix.length)
      const rows: SecretRow[] = []
      for (const { key } of await keysOf(space)) {
        const found = await values().get(space, key)
        if (found?.value) rows.push([key, found.version, Buffer.from(found.value).toString('base64')])
      }
      return Buffer.from(JSON.stringify(rows))
    },
  }
}

/** Lists in the order in which a backup copies (write-backup.ts). Synchronous calls take a fraction of the time. */
export async function stampsOfFiles(data: string): Promise<Map<string, string>> {
  const stamps = new Map<string, string>()
  const rank = (name: string): number => ['chain', 'damage'].indexOf(name) - Number(name === 'blocks')
  const add = async (folder: string): Promise<void> => {
    const names = readdirSync(join(data, folder)).sort((a, b) => rank(b) - rank(a))
    for (const path of names.map(name => posix.join(folder, name)).filter(isState)) {
      if (stamps.size % 64 === 0) await inSlice()
      const stats = statSync(join(data, path), { throwIfNoEntry: false })
      if (stats?.isDirectory()) await add(path).catch(unlessMissing)
      else if (stats?.isFile()) stamps.set(path, stampOf(stats))
    }
  }
  await add('').catch(cause => {
    throw isSystemError(cause) ? unreadable(cause.path ?? data, cause) : cause
  })
  return stamps
}
