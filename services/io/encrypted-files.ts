// Secrets of an edge on disk, one file each, encrypted with the identity of the edge.
//
// They are safe in a backup and on a discarded disk that do not contain identity.pem; an edge that starts unattended
// cannot protect more. A file that cannot be decrypted (the identity changed) is logged and skipped. With `damage`,
// it also counts as damaged until it is written again.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { DamagedFiles } from '../../base/io/damaged-files.ts'
import { readBytes, writeWhole } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'

export interface EncryptedFiles {
  /** Returns every value that can be decrypted, by name. Throws Fault `config/unreadable` for the folder. */
  read(): Promise<ReadonlyMap<string, unknown>>
  write(name: string, value: unknown): Promise<void>
  remove(name: string): Promise<void>
}

export interface Seal {
  seal(text: Uint8Array, purpose: string): Uint8Array
  /** Throws Fault `bytes/malformed` unless `seal` made `box` for the same `purpose`. */
  open(box: Uint8Array, purpose: string): Uint8Array
}

const plain: Seal = { seal: text => text, open: box => box }
const fileBytesMax = 64 * 1024

/**
 * Creates `folder` if it is missing. A name must have no slash and no leading dot. A server without an identity has no
 * seal: only their permissions protect its files.
 */
export function openEncryptedFiles(
  folder: string,
  given: Seal | undefined,
  log: Log,
  damage?: DamagedFiles,
): EncryptedFiles {
  const [seal, extension] = given === undefined ? [plain, '.json'] : [given, '.sealed']
  const pathOf = (name: string): string => join(folder, `${name}${extension}`)
  return {
    async read() {
      const values = new Map<string, unknown>()
      for (const file of await filesIn(folder)) {
        if (!file.endsWith(extension)) continue
        const name = file.slice(0, -extension.length)
        try {
          const box = await readBytes(join(folder, file), fileBytesMax)
          if (box !== undefined) values.set(name, JSON.parse(fromUtf8(seal.open(box, name)) ?? ''))
        } catch (error) {
          log.warn({ file, what: String(error) }, 'an encrypted file cannot be read')
          await damage?.setAside(join(folder, file), 'it cannot be decrypted')
        }
      }
      return values
    },
    async write(name, value) {
      const box = seal.seal(utf8(JSON.stringify(value)), name)
      await writeWhole(pathOf(name), box, { file: 0o600, folder: 0o700 })
      damage?.resolve(pathOf(name))
    },
    remove: name => rm(pathOf(name), { force: true }),
  }
}

/**
 * Empty if the folder does not exist yet. An unreadable folder is an error: taken for empty, its files would be
 * replaced.
 */
async function filesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw new Fault('config/unreadable', `${folder} cannot be read`, { cause })
  }
}
