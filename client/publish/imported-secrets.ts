// Stops an import at the files that a folder would leave out as secrets (content/io/excluded-files.ts).

import { posix } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { typedLine } from '../../base/io/shell.ts'
import { readFile } from '../../content/dag/read-file.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { isSecretName, secretMarkOf } from '../../content/io/excluded-files.ts'
import { isDatabaseCopy, mayBeDatabase, sqliteHeader } from '../../content/io/sqlite-files.ts'

interface StoredFile {
  readonly cid: CID
  readonly sizeBytes: number
}

interface Listing {
  readonly sizes: ReadonlyMap<string, StoredFile>
  readonly folders: readonly string[]
}

const shownMax = 10

/** Faults: publish/discloses, and those of `get`. */
export async function refuseSecrets(
  get: GetBlock,
  { sizes, folders }: Listing,
  include: readonly string[],
): Promise<void> {
  const isSecret = async (path: string, { cid, sizeBytes }: StoredFile): Promise<boolean> => {
    const read = (end: number) => buffer(readFile({ get, cid, end }))
    const mark = isSecretName(posix.basename(path)) || secretMarkOf(path, sizeBytes)
    if (typeof mark === 'boolean' ? mark : mark.test(fileText(await read(sizeBytes)))) return true
    if (include.includes(posix.dirname(path))) return false
    if (isDatabaseCopy(path)) return true
    return mayBeDatabase(path, sizeBytes) && sqliteHeader.equals(await read(sqliteHeader.length))
  }
  const secrets = folders.filter(path => isSecretName(posix.basename(path)) && !include.includes(path))
  for (const [path, file] of sizes)
    if (secrets.length < shownMax && !include.includes(path) && (await isSecret(path, file)))
      secrets.push(path)
  if (secrets.length === 0) return
  const shown = secrets.slice(0, shownMax)
  const options = shown.flatMap(path => ['--include', path])
  throw new Fault('publish/discloses', `the site contains ${shown.join(', ')}`, {
    meaning: 'Such files usually hold secrets, and an import cannot leave them out. Nothing was sent.',
    hint: `Add the site to IPFS again without them. If everybody may read them, add ${typedLine(options)}.`,
  })
}
