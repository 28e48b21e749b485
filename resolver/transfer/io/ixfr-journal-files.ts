// Stores the journals of zones on disk, so that secondaries get incremental transfers after a restart.
//
// Each zone has one file, which is rewritten for each new version. It is used only if it leads to the zone file that
// is served; a zone file that was edited while the server was down starts a new journal. Read and write errors are
// logged, and cost a complete transfer.

import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import type { Log } from '../../../base/io/log.ts'
import { nameText } from '../../wire/name.ts'
import type { Zone } from '../../zone/zone.ts'
import type { StoredChanges } from '../ixfr-journal.ts'
import { encodeJournal, readJournal } from '../ixfr-journal-codec.ts'

/** Neither method ever rejects. */
export interface JournalFiles {
  read(zone: Zone): Promise<StoredChanges | undefined>
  write(zone: Zone, kept: StoredChanges): Promise<void>
}

/** Transfers require a key, so other users must not read the journal either. */
const ownOnly = { file: 0o600, folder: 0o700 }

/** A hundred thousand records have about 10 MB. */
const bytesMax = 256 * 1024 * 1024

/** `digestOf` returns the digest of the file of a zone. */
export function openJournalFiles(
  folder: string,
  digestOf: (zone: Zone) => string | undefined,
  log: Log,
): JournalFiles {
  const fileOf = ({ apex }: Zone): string => join(folder, `${encodeURIComponent(nameText(apex))}journal`)
  return {
    async read(zone) {
      const file = fileOf(zone)
      try {
        const found = await stat(file)
        // A pipe would block, and a device may never end.
        if (!found.isFile()) throw new Error('it is not a file')
        if (found.size > bytesMax) throw new Error(`${found.size} octets are too many`)
        const { digest, ...kept } = readJournal(await readFile(file))
        return digest === digestOf(zone) ? kept : undefined
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException
        if (code !== 'ENOENT')
          log.warn(
            { file, why: message },
            'cannot read the journal of a zone: secondaries get complete transfers',
          )
        return undefined
      }
    },
    async write(zone, kept) {
      const digest = digestOf(zone)
      if (digest === undefined) return
      try {
        await writeWhole(fileOf(zone), encodeJournal({ ...kept, digest }), ownOnly)
      } catch (error) {
        if (!isFault(error)) throw error
        log.warn({ zone: nameText(zone.apex), why: error.message }, 'cannot store the journal of a zone')
      }
    },
  }
}
