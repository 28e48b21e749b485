// Keeps a server from displacing the backups of another one with its identity (docs/design/backups.md).

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type ArchiveKeys, readArchive } from '../../../services/backups/io/archive.ts'
import { isLastArchive } from '../../../services/backups/io/destinations.ts'
import { openScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import type { BackupSource } from '../../../services/backups/io/write-backup.ts'
import { confirmationHint, readOriginal } from '../../../services/chain/restore-mark.ts'
import type { Epoch } from '../../../services/partners/api.ts'
import { readEpochState } from '../../../services/partners/epochs/epoch-file.ts'
import { requireNoSuccessor } from '../../../services/partners/epochs/own-epoch.ts'

/** Fault input/invalid. */
export async function refuseTestRestore({ data }: BackupSource): Promise<void> {
  if (await readOriginal(data))
    throw new Fault('input/invalid', 'a test restore must not replace the backups of its original', {
      hint: confirmationHint(data),
    })
}

/** `archive` may come from a successor that the edge has not heard of. The edge then stops. Fault state/replaced. */
export async function refuseReplaced(
  { data, settings, keys }: BackupSource,
  archive?: string,
): Promise<void> {
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  // The epoch comes after all blocks, so reading it takes as long as checking the archive.
  const mayBeForeign = archive !== undefined && !(await isLastArchive(data, archive))
  const epoch = mayBeForeign && (await epochIn(archive, keys).catch(withoutFault))
  await requireNoSuccessor({ folder: data, address: settings['edge.address'], peerKey }, epoch ? [epoch] : [])
}

async function epochIn(path: string, keys: ArchiveKeys): Promise<Epoch | undefined> {
  using scratch = await openScratchFolder()
  await readArchive({ path, keys }, scratch.path, async name => name === 'data/epoch.json')
  return (await readEpochState(join(scratch.path, 'data'))).own
}
