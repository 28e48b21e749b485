// The list of pinned roots: one small JSON file that is replaced as a whole.

import { existsSync } from 'node:fs'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { readState, writeState } from '../../base/io/state-file.ts'
import { parse } from '../../base/schema.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { PinnedRootsFile } from '../replication/pinned-sites.ts'

const version = 1
const rootList = v.object({ version: v.literal(version), roots: v.array(v.string()) })

/** A damaged list starts empty. The names, their notes and the indexes of objects then pin their roots again. */
export function createPinnedRootsFile(
  path: string,
  damage = DamagedFiles.ofCaches(silentLog),
): PinnedRootsFile {
  const write: PinnedRootsFile['write'] = roots =>
    writeState(path, `${JSON.stringify({ version, roots })}\n`, damage)
  return {
    async read() {
      const exists = existsSync(path)
      const roots = await readState(path, parseRoots, damage)
      // The name of the file tells the next start which index to read.
      if (exists && roots === undefined) await write([]).catch(withoutFault)
      return roots ?? []
    },
    write,
  }
}

export const parseRoots = (json: unknown): string[] =>
  parse(rootList, json, 'state/broken', 'the list').roots.map(root => formatCid(parseCid(root)))
