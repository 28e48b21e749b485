// Finds what a network uses that release 0.6.0 does not serve, like unsupported-in-050.ts.

import type { Settings } from '../../config/all-settings.ts'
import { openScratchFolder } from '../../daemon/backup/scratch-folder.ts'
import { copyState } from '../../daemon/backup/write-backup.ts'
import { readPrivateNetwork, type Unsupported } from './unsupported-in-050.ts'

/** Faults: config/unreadable, state/*, store/full. */
export async function findUnsupportedIn060(data: string, settings: Settings): Promise<Unsupported[]> {
  using scratch = await openScratchFolder()
  await copyState(data, scratch.path, ['identity.pem', 'chain'])
  const network = await readPrivateNetwork(scratch.path, settings['chain.addresses'])
  const names = network?.team.restoredDomains() ?? []
  return names.length === 0 ? [] : [{ effect: 'It does not answer for these restored domains', names }]
}
