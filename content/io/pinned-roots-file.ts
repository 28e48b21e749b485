// The list of pinned roots: one small JSON file that is replaced as a whole.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { writeWhole } from '../../base/io/file.ts'
import { readOrSetAside } from '../../base/io/state-file.ts'
import { parse } from '../../base/schema.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { PinnedRootsFile } from '../replication/pinned-sites.ts'

const version = 1
const rootList = v.object({ version: v.literal(version), roots: v.array(v.string()) })

/**
 * `read` returns an empty list without a file. A damaged file is renamed to `<path>.damaged`, reported, and counts as
 * empty.
 */
export function createPinnedRootsFile(
  path: string,
  onDamaged: (fault: Fault) => void = () => {},
): PinnedRootsFile {
  return {
    async read() {
      const read = (json: unknown) =>
        parse(rootList, json, 'state/broken', path).roots.map(root => formatCid(parseCid(root)))
      const roots = await readOrSetAside(path, read, cause => {
        onDamaged(new Fault('state/broken', `${path} is not a list of pinned roots`, { cause }))
        return []
      })
      return roots ?? []
    },
    write: roots => writeWhole(path, `${JSON.stringify({ version, roots }, undefined, 2)}\n`),
  }
}
