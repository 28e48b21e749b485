// Finds hashed code that a version brings back with other content than edges still serve under its name.

import type { CID } from 'multiformats/cid'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { decodeNode, type Node } from '../../content/dag/decode-node.ts'
import { type Decode, type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { isHashedCode } from '../../edge/sites/file-cache-control.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import type { FileChange } from '../publish/compare-versions.ts'

const concurrentMax = 16

/** `getStored` reads from the edges, and must remember blocks. Faults: those of the functions. */
export async function findReturningCode(
  changes: readonly FileChange[] | undefined,
  next: { readonly root: CID; readonly get: GetBlock },
  getStored: GetBlock,
  notes: () => Promise<readonly VersionNote[]>,
): Promise<string[]> {
  const added = changes?.filter(({ change, path }) => change === 'added' && isHashedCode(path.split('/')))
  const code = added?.length
    ? findEarlierCode((await notes()).find(note => !note.isPreview)?.versions ?? [])
    : undefined
  if (code === undefined) return []
  const nodes = new Map<string, Node>()
  const decode: Decode = (cid, bytes) =>
    nodes.getOrInsertComputed(formatCid(cid), () => decodeNode(cid, bytes))
  const fileAt = async (get: GetBlock, root: CID, path: string): Promise<string | undefined> => {
    const found = await resolvePath(get, root, path, decode)
    return found.kind === 'file' ? formatCid(found.cid) : undefined
  }
  const root = parseCid(code.root)
  const changed = await mapConcurrently(added!, concurrentMax, async ({ path }) => {
    const earlier = await Promise.all(code.days.map(day => fileAt(getStored, root, `${day}/${path}`)))
    const served = earlier.find(cid => cid !== undefined)
    return served !== undefined && served !== (await fileAt(next.get, next.root, path)) ? [path] : []
  })
  return changed.flat()
}
