// Reads files from the blocks of a published site.

import type { CID } from 'multiformats/cid'
import { concatBytes } from '../base/bytes.ts'
import { Fault } from '../base/fault.ts'
import { realClock } from '../base/io/clock.ts'
import { parseCid } from '../content/dag/cid.ts'
import { listDirectory } from '../content/dag/list-directory.ts'
import { readFile } from '../content/dag/read-file.ts'
import { resolvePath } from '../content/dag/resolve-path.ts'

export interface SiteFiles {
  /**
   * A file, or all files below a folder, by their path within the site; empty if there is none. Faults: content/*,
   * net/unreachable, bytes/too-large.
   */
  read(
    root: string,
    path: string,
    limits: { readonly bytesMax: number; readonly filesMax: number },
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Uint8Array>>
}

export type GetSiteBlock = (cid: CID, root: CID, signal: AbortSignal) => Promise<Uint8Array>

/** `getBlock` fetches a block of the site `root`. Files that are not `needed` are returned empty. */
export function siteFiles(getBlock: GetSiteBlock, needed: (path: string) => boolean = () => true): SiteFiles {
  return {
    async read(root, path, { bytesMax, filesMax }, signal) {
      const site = parseCid(root)
      const get = (cid: CID): Promise<Uint8Array> => getBlock(cid, site, signal)
      const files = new Map<string, Uint8Array>()
      let bytes = 0
      let entries = 0
      const read = async (at: string): Promise<void> => {
        // Folders count too: the same empty folders can contain each other many times.
        if (entries++ > 2 * filesMax) throw tooLarge(path, { bytesMax, filesMax })
        const found = await resolvePath(get, site, at)
        if (found.kind === 'directory') {
          for await (const { name } of listDirectory(get, found.cid, { entriesMax: filesMax }))
            await read(`${at}/${name}`)
        }
        if (found.kind !== 'file') return
        if (!needed(at)) return void files.set(at, new Uint8Array(0))
        bytes += found.sizeBytes
        if (bytes > bytesMax || files.size >= filesMax) throw tooLarge(path, { bytesMax, filesMax })
        const range = { start: 0, end: found.sizeBytes }
        const parts: Uint8Array[] = []
        for await (const part of readFile({ get, now: realClock.now, cid: found.cid, ...range, signal }))
          parts.push(part)
        files.set(at, concatBytes(parts))
      }
      await read(path)
      return files
    },
  }
}

function tooLarge(path: string, max: { readonly bytesMax: number; readonly filesMax: number }): Fault {
  return new Fault('bytes/too-large', `${path} has more than ${max.filesMax} files or ${max.bytesMax} bytes`)
}
