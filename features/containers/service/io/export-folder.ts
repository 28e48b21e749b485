// Writes a folder of a published site to the disk, for programs that need files.

import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../../../base/fault.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import { listDirectory } from '../../../../content/dag/list-directory.ts'
import { readFile } from '../../../../content/dag/read-file.ts'
import { resolvePath } from '../../../../content/dag/resolve-path.ts'

export interface ExportLimits {
  readonly bytesMax: number
  readonly filesMax: number
}

/** Names are untrusted, and become file names here. */
const namePattern = /^[\w-][\w.-]{0,200}$/

/** Faults bytes/too-large, bytes/malformed, content/missing. */
export async function exportFolder(
  getBlock: (cid: CID) => Promise<Uint8Array>,
  root: string,
  path: string,
  to: string,
  { bytesMax, filesMax }: ExportLimits,
): Promise<void> {
  let bytes = 0
  let entries = 0
  const write = async (at: string): Promise<void> => {
    if (++entries > filesMax) throw new Fault('bytes/too-large', `${path} has more than ${filesMax} files`)
    const found = await resolvePath(getBlock, parseCid(root), at)
    if (found.kind === 'directory') {
      for await (const { name } of listDirectory(getBlock, found.cid, { entriesMax: filesMax })) {
        if (!namePattern.test(name))
          throw new Fault('bytes/malformed', `${path} has a file with an unusual name`)
        await write(`${at}/${name}`)
      }
    }
    if (found.kind !== 'file') return
    bytes += found.sizeBytes
    if (bytes > bytesMax) throw new Fault('bytes/too-large', `${path} has more than ${bytesMax} bytes`)
    const file = join(to, at)
    await mkdir(dirname(file), { recursive: true })
    await writeFile(
      file,
      readFile({ get: getBlock, now: realClock.now, cid: found.cid, end: found.sizeBytes }),
    )
  }
  await write(path)
}
