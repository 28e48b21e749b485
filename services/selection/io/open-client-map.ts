// Loads the operator's client map and reloads it when the file changes.
//
// If the new version has errors, each is logged with its line and the previous map stays in use.

import { readFile, stat } from 'node:fs/promises'
import { fileText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { unreadable } from '../../../base/io/file.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import { readAtStart } from '../../../base/io/setting-file.ts'
import { type MappedEdge, parseClientMap } from '../../../resolver/selection/client-map.ts'
import { PrefixMap } from '../../../resolver/selection/prefix-map.ts'
import type { EdgeContext } from '../../edge-context.ts'

export type ClientMap = PrefixMap<readonly MappedEdge[]>

/** 100,000 lines with two IPv6 addresses and a prefix take 12 MB. */
const mapBytesMax = 16 * 1024 * 1024

/**
 * Returns a function that gives the current map; it is empty if `clients.map` is ''. Faults: config/unreadable,
 * config/invalid.
 */
export async function openClientMap({
  settings,
  log,
  stack,
  onReload,
  isProven,
}: Pick<EdgeContext, 'settings' | 'log' | 'stack' | 'onReload' | 'isProven'>): Promise<() => ClientMap> {
  const read = async (file: string): Promise<ClientMap> =>
    file === '' ? new PrefixMap() : readClientMap(file)
  let used = settings['clients.map']
  let map: ClientMap = (await readAtStart(read(used), isProven)) ?? new PrefixMap()
  const reload = async (): Promise<void> => {
    const file = settings['clients.map']
    try {
      map = await read(file)
      log.info({ file }, 'reloaded the client map')
    } catch (error) {
      log.error({ err: error, file }, 'the client map has errors; the previous one stays in use')
    }
  }
  const files = (): string[] => [settings['clients.map']].filter(file => file !== '')
  stack.use(await watchFiles(files, () => void reload(), log))
  onReload(() => {
    if (settings['clients.map'] !== used) void reload()
    used = settings['clients.map']
  })
  return () => map
}

/** Faults: config/unreadable, config/invalid. */
export async function readClientMap(file: string): Promise<ClientMap> {
  return parseClientMap(await readMap(file), file)
}

async function readMap(file: string): Promise<string> {
  try {
    const { size } = await stat(file)
    if (size <= mapBytesMax) return fileText(await readFile(file))
  } catch (cause) {
    throw unreadable(file, cause)
  }
  throw new Fault('config/invalid', `${file} is larger than ${mapBytesMax} bytes`)
}
