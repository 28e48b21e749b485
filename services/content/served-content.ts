// Turns blocks into the paths and files that the HTTP pipeline serves, on the main thread and on workers.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import type { BodyPart } from '../../base/file-part.ts'
import { realClock } from '../../base/io/clock.ts'
import { formatCid, isRawCid, parseCid } from '../../content/dag/cid.ts'
import { createDecoder } from '../../content/dag/decode-node.ts'
import { readParts } from '../../content/dag/read-file.ts'
import { type GetOnPath, resolvePath } from '../../content/dag/resolve-path.ts'
import type { DenyChecks } from '../../content/deny/deny-checks.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import { createPartReader } from '../../content/io/read-block-file.ts'
import type { ReplicationController } from '../../content/replication/replication-controller.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { Source } from '../../content/store/local-blocks.ts'
import type { Content, Resolved } from '../../edge/dependencies.ts'
import { ImmediateReads, parseRoot } from './immediate-reads.ts'

/** Enough for 100,000 entries in directories of 500, or 20,000 in small ones. */
const directoryBytesMax = 16 * 1024 * 1024
/** Number of files whose source is remembered after their first block arrived during path resolution. */
const arrivalsMax = 1000

export type FileSource = {
  readonly blocks: Pick<Blocks, 'get' | 'file' | 'inMemory'> & Partial<Pick<Blocks, 'fromDisk'>>
  readonly denied?: Pick<DenyChecks, 'hasPath' | 'hasBlock' | 'markPartial'> &
    Partial<Pick<DenyChecks, 'hasRoot'>>
  readonly replication: Pick<ReplicationController, 'siteRequested'>
}

export function filesOver({ blocks, replication, denied }: FileSource): Omit<Content, 'block'> {
  const decode = createDecoder({ bytesMax: directoryBytesMax })
  const now = new ImmediateReads({ blocks, denied }, decode)
  const arrivals = new LRUCache<string, Source>({ max: arrivalsMax })
  const lendFilePart = createPartReader()
  const decodedBlock = (root: string, cid: CID): Uint8Array | undefined =>
    denied?.hasRoot?.(root) || denied?.hasBlock(cid) ? undefined : decode.blockOf(formatCid(cid))
  async function* readFrom(
    [root, cid, { start, end }, signal, onSource]: Parameters<Content['read']>,
    acceptsFiles = false,
  ): AsyncGenerator<BodyPart> {
    const notify = (source: Source): void => {
      if (onSource === undefined) return
      onSource(arrivals.get(cid) ?? source)
      arrivals.delete(cid)
    }
    const get = async (cid: CID, signal: AbortSignal) =>
      decodedBlock(root, cid) ?? blocks.get(cid, { root: parseRoot(root), signal, onSource: notify })
    const fileOf: Blocks['file'] = cid => {
      const file = denied?.hasRoot?.(root) ? undefined : blocks.file(cid)
      if (file !== undefined) notify({ from: 'disk' })
      return file
    }
    try {
      yield* readParts({
        get,
        decode,
        files: acceptsFiles ? { of: fileOf, read: lendFilePart } : undefined,
        cid: parseCid(cid),
        start,
        end,
        signal,
        now: realClock.now,
      })
    } finally {
      // The rest of the site is fetched after the visitor has been served.
      replication.siteRequested(root)
    }
  }
  const resolve: Content['resolve'] = async (root, path, signal) => {
    const refuse = (): never => {
      denied?.markPartial(root)
      throw deniedFault(`/${path}`)
    }
    if (denied?.hasPath(root, path)) refuse()
    const site = parseCid(root)
    let source: Source | undefined
    const onSource = (from: Source): void => {
      // The later blocks of a path arrive with the first, and are then found in memory.
      if (source?.from !== 'peer') source = from
    }
    const visited: CID[] = []
    const get: GetOnPath = async (cid, rest) => {
      visited.push(cid)
      const decoded = decodedBlock(root, cid)
      if (decoded !== undefined) return decoded
      const bytes = await blocks.get(cid, {
        root: site,
        signal,
        onSource,
        ...(rest !== undefined && { position: { path, rest } }),
      })
      const key = formatCid(cid)
      if (source?.from === 'disk' && isRawCid(key)) now.setLeaf(key, bytes)
      return bytes
    }
    const found = await resolvePath(get, site, path, decode)
    // A request may have joined this look-up after the list changed.
    if (denied?.hasPath(root, path) || visited.some(cid => denied?.hasBlock(cid))) refuse()
    switch (found.kind) {
      case 'file':
        if (denied?.hasBlock(found.cid)) refuse()
        if (source !== undefined && source.from !== 'memory') arrivals.set(formatCid(found.cid), source)
        return { kind: 'file', cid: formatCid(found.cid), sizeBytes: found.sizeBytes }
      case 'directory':
        return { kind: 'directory', cid: formatCid(found.cid) }
      default:
        return found
    }
  }
  // A second look-up would find the blocks of the first in memory, and report a hit.
  const lookUps = createSingleFlight<Resolved>()
  return {
    resolve: (root, path, signal) => lookUps.join(`${root}/${path}`, all => resolve(root, path, all), signal),
    resolveNow: (root, path) =>
      lookUps.size() > 0 && lookUps.has(`${root}/${path}`) ? undefined : now.resolve(root, path),
    inMemory: cid => (isRawCid(cid) && !arrivals.has(cid) ? now.inMemory(cid) : undefined),
    fromDisk(root, cid) {
      // Only `read` can name a peer as the source.
      const bytes = isRawCid(cid) && arrivals.get(cid)?.from !== 'peer' ? now.fromDisk(root, cid) : undefined
      if (bytes === undefined) return undefined
      arrivals.delete(cid)
      replication.siteRequested(root)
      return bytes
    },
    read: (...request) => readFrom(request) as AsyncGenerator<Uint8Array>,
    readParts: (...request) => readFrom(request, true),
  }
}
