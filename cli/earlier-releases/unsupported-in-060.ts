// Finds what a network uses that release 0.6.0 does not serve. It reads an edge's data, so the edge may be stopped.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import type { Settings } from '../../config/all-settings.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { openScratchFolder } from '../../services/backups/io/scratch-folder.ts'
import { copyState } from '../../services/backups/io/write-backup.ts'
import { readSavedNames } from '../../services/recovery/io/saved-names.ts'

export interface Unsupported {
  /** What release 0.6.0 does, as a sentence that the names complete. */
  readonly effect: string
  readonly names: readonly string[]
}

/** Works on a copy, because a running edge has its databases open. Faults: config/unreadable, state/*, store/full. */
export async function findUnsupportedIn060(data: string, settings: Settings): Promise<Unsupported[]> {
  using scratch = await openScratchFolder()
  await copyState(data, scratch.path, ['identity.pem', 'chain'])
  if (!existsSync(join(scratch.path, 'chain', 'blocks'))) return []
  const addressFile = settings['chain.addresses']
  const addresses = await readAddresses(addressFile)
  if (addresses === undefined) throw new Fault('config/unreadable', `${addressFile} does not exist`)
  const { team } = await readSavedNames(scratch.path, addresses)
  const names = team?.restoredDomains() ?? []
  return names.length === 0 ? [] : [{ effect: 'It does not answer for these restored domains', names }]
}
