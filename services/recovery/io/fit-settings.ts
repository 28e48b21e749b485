// Changes the addresses and paths in the settings of an unpacked backup, so that they fit the new machine.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import type { Settings } from '../../../config/all-settings.ts'
import type { Manifest } from '../../backups/io/archive.ts'
import { pathSettings } from '../../backups/io/write-backup.ts'

export interface GivenAddresses {
  address?: string
  listen?: string
  ipv6?: string
}

/** Returns the settings that change for an edge of an open network. */
export function givenAddresses(
  settings: Settings,
  { address, listen, ipv6 }: GivenAddresses,
): Record<string, string> {
  const changes: Record<string, string> = {}
  const given = { 'edge.address': address, 'edge.listen': listen, 'edge.ipv6': ipv6 }
  for (const [name, value] of Object.entries(given)) if (value !== undefined) changes[name] = value
  // The old server's own addresses would keep the edge from listening.
  for (const name of ['edge.listen', 'edge.ipv6'] as const) {
    const isOld = address !== undefined && address !== settings['edge.address'] && !(name in changes)
    if (isOld && !/^(0\.0\.0\.0|::|,)*$/.test(settings[name])) changes[name] = ''
  }
  return changes
}

/** Moves the files from outside the data folder into it, and returns the settings that change. */
export async function placeNamedFiles(
  settings: Settings,
  manifest: Manifest,
  stage: string,
  data: string,
): Promise<Record<string, string>> {
  const changes: Record<string, string> = {}
  for (const [name, value] of pathSettings(settings)) {
    const entries = value.split(',').map(async (entry, i) => {
      const copy = i === 0 ? name : `${name}.${i}`
      const from = join(stage, 'files', copy)
      const to = join(stage, 'data', 'restored', copy)
      if (existsSync(from)) {
        // Another program, such as certbot, may keep the original up to date on this machine too.
        if (await isSameFile(from, entry)) return entry
        await fs.mkdir(join(stage, 'data', 'restored'), { recursive: true })
        await fs.rm(to, { recursive: true, force: true })
        await fs.rename(from, to)
        return join(data, 'restored', copy)
      }
      const inside = relative(manifest.data, resolve(manifest.workingFolder, entry))
      const wasInside = entry.startsWith('/')
        ? !inside.startsWith('..')
        : existsSync(join(stage, 'data', inside))
      return wasInside ? join(data, inside) : entry
    })
    const placed = (await Promise.all(entries)).join()
    if (placed !== value) changes[name] = placed
  }
  return changes
}

function isSameFile(one: string, other: string): Promise<boolean> {
  return Promise.all([fs.readFile(one), fs.readFile(other)]).then(
    ([a, b]) => a.equals(b),
    () => false,
  )
}
