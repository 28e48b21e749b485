// Keeps a server from displacing the backups of another one with its identity (docs/design/backups.md).

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { type ArchiveKeys, readArchive } from '../../../services/backups/io/archive.ts'
import { isLastArchive } from '../../../services/backups/io/destinations.ts'
import { openScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import type { BackupSource } from '../../../services/backups/io/write-backup.ts'
import { confirmationHint, readOriginal } from '../../../services/chain/restore-mark.ts'
import type { Epoch } from '../../../services/partners/api.ts'
import { readEpochState } from '../../../services/partners/epochs/epoch-file.ts'
import { requireNoSuccessor } from '../../../services/partners/epochs/own-epoch.ts'

const copyHint = 'A backup into a folder, or into a new file with "copy" in its name, still works.'

/**
 * Guards every backup that is not named as a copy. `archive` may come from a successor that the edge has not heard of.
 * The edge then stops. Faults: input/invalid for a test restore, state/replaced.
 */
export async function refuseCopy(source: BackupSource, archive?: string): Promise<void> {
  const refusal = await refusalOf(source, archive)
  if (refusal !== undefined) throw refusal
}

/** Whether `refuseCopy` would refuse. */
export async function isCopy(source: BackupSource, archive?: string): Promise<boolean> {
  return (await refusalOf(source, archive)) !== undefined
}

async function refusalOf(
  { data, settings, keys }: BackupSource,
  archive?: string,
): Promise<Fault | undefined> {
  if (await readOriginal(data))
    return new Fault('input/invalid', 'a test restore must not replace the backups of its original', {
      hint: `${copyHint} ${confirmationHint(data)}`,
    })
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  // The epoch comes after all blocks, so reading it takes as long as checking the archive.
  const mayBeForeign = archive !== undefined && !(await isLastArchive(data, archive))
  const epoch = mayBeForeign && (await epochIn(archive, keys).catch(withoutFault))
  const server = { folder: data, address: settings['edge.address'], peerKey }
  return requireNoSuccessor(server, epoch ? [epoch] : []).then(
    () => undefined,
    error => (isFault(error, 'state/replaced') ? error : Promise.reject(error)),
  )
}

async function epochIn(path: string, keys: ArchiveKeys): Promise<Epoch | undefined> {
  using scratch = await openScratchFolder()
  await readArchive({ path, keys }, scratch.path, async name => name === 'data/epoch.json')
  return (await readEpochState(join(scratch.path, 'data'))).own
}
