// Copies a version of a site from another team into the block store, and decides whether it is static.

import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../../base/fault.ts'
import type { Block } from '../../../content/dag/block.ts'
import { dagPbCodec, formatCid, inlineBytes } from '../../../content/dag/cid.ts'
import { decodeNode } from '../../../content/dag/decode-node.ts'
import { listDirectory } from '../../../content/dag/list-directory.ts'
import { readFile } from '../../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../../content/dag/resolve-path.ts'
import { walk } from '../../../content/dag/walk-blocks.ts'
import { siteBlocksMax } from '../../../content/replication/pinned-sites.ts'
import { optionsFile } from '../../../edge/sites/function-routes.ts'
import { isStatic } from '../../../edge/sites/path-pattern.ts'
import { proxyFileName } from '../../../edge/sites/proxy-file.ts'
import { isRewrite, noRedirects, type Redirects, redirectsBytesMax } from '../../../edge/sites/redirects.ts'
import { readRules } from '../../../edge/sites/rule-files.ts'
import { policyFile } from '../../../resolver/selection/edge-policy.ts'

/** The block store of an edge. The asynchronous methods throw Faults of content and of the disk. */
export interface CopyStore {
  /** Reads the blocks of a version, from other edges of this network if necessary. */
  blocksOf(root: CID): GetBlock
  /** Returns the size of a stored block if it is part of one of these versions. */
  sizeIn(cid: CID, roots: readonly string[]): Promise<number | undefined>
  /** Keeps a stored block for a version that is arriving. */
  keep(root: CID, cid: CID): void
  put(block: Block): Promise<void>
  /** Resolves when all of a version is on the disk. */
  hold(root: CID): Promise<void>
  /** Whether this edge should store a version, and lacks a part. */
  isLost(root: string): boolean
  /** Deletes a version, unless something else refers to it. */
  erase(root: string): Promise<void>
  /** Returns the share of the store that nothing can evict, from 0 to 1. */
  pinnedShare(): number
  /** Returns the capacity of the store, which is lower while the disk is short of space. */
  bytesMax(): number
  /** Whether the deny list has one of these names, or the version. */
  denies(names: readonly string[], root?: string): boolean
}

export interface Progress {
  readonly bytes: number
  /** The part that no known version has. */
  readonly newBytes: number
}

export interface Download {
  readonly root: CID
  readonly download: (cid: CID) => Promise<Block>
  /**
   * Versions whose blocks need no download. Any other stored block must arrive again: the sender could otherwise
   * obtain it by naming its hash.
   */
  readonly known: readonly string[]
  /** Sizes of the blocks that earlier attempts have received. */
  readonly received: Map<string, number>
  readonly bytesMax: number
  /** Called with the size so far, before a block is stored. Throws a Fault to end the download. */
  readonly admit?: (progress: Progress) => void
}

/** A small block still takes a file, so it must not be free. */
const blockBytesMin = 512

/** Returns the size of the version. Faults: content/*, bytes/too-large, store/full, net/unreachable. */
export async function copyVersion(store: CopyStore, terms: Download): Promise<number> {
  const { root, known, received, bytesMax } = terms
  let bytes = 0
  let newBytes = 0
  const count = (sizeBytes: number, isNew: boolean): void => {
    bytes += Math.max(blockBytesMin, sizeBytes)
    if (isNew) newBytes += sizeBytes
    terms.admit?.({ bytes, newBytes })
    if (bytes > bytesMax) throw new Fault('bytes/too-large', `it has more than ${bytesMax} bytes`)
  }
  const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
    const inline = inlineBytes(cid)
    if (inline !== undefined) return inline
    const sizeBytes = received.get(formatCid(cid)) ?? (await store.sizeIn(cid, known))
    if (sizeBytes !== undefined) {
      count(sizeBytes, received.has(formatCid(cid)))
      store.keep(root, cid)
      return cid.code === dagPbCodec ? store.blocksOf(root)(cid).catch(startAgain) : undefined
    }
    const block = await terms.download(cid)
    count(block.bytes.length, true)
    await store.put(block)
    store.keep(root, cid)
    received.set(formatCid(cid), block.bytes.length)
    return block.bytes
  }
  // The store may have evicted what an earlier attempt received.
  const startAgain = (error: unknown): never => {
    received.clear()
    throw error
  }
  await walk({ root, visit, blocksMax: siteBlocksMax(bytesMax), windowBlocks: 8 })
  await store.hold(root).catch(startAgain)
  return bytes
}

const markers = [
  [optionsFile, 'it has functions'],
  ['_app.json', 'it is an application'],
  [proxyFileName, `it has an origin or access rules in ${proxyFileName}`],
  [policyFile, `it chooses its edges in ${policyFile}`],
] as const

/** Returns why a version cannot be mirrored, or undefined if it is static. Throws the Faults of `get`. */
export async function obstacleIn(get: GetBlock, root: CID): Promise<string | undefined> {
  for (const [file, obstacle] of markers)
    if ((await resolvePath(get, root, file)).kind !== 'missing') return obstacle
  const { origins } = await redirectsIn(get, root)
  return origins.length > 0 ? 'it has an origin or an application in _redirects' : undefined
}

export interface DeniedPaths {
  /** Changes whenever `has` may answer differently. */
  readonly revision: string
  /** Whether a double hash may stand for any path of the site. */
  readonly areHashed: boolean
  has(path: string): Promise<boolean>
}

const comparedPathsMax = 200_000
const unlisted = 'the double hashes of the deny list cannot be compared with all the paths of'

/**
 * Like `obstacleIn`. A double hash does not reveal its path, so a version passes only if all the paths that lead to its
 * files can be listed, and none of them is denied.
 */
export async function deniedPathIn(
  get: GetBlock,
  root: CID,
  denied: DeniedPaths,
): Promise<string | undefined> {
  const paths = new Set(['index.html'])
  for (const { pattern, status, to, line } of (await redirectsIn(get, root)).rules) {
    const segments = pattern.before.map(({ text }) => text)
    if (isStatic(pattern)) paths.add(segments.join('/')).add(segments[0] ?? '')
    // A fixed target is the same public file for every path, and its own path is compared below.
    else if (denied.areHashed && isRewrite(status) && to.length > 1)
      return `${unlisted} the rewrite in line ${line} of _redirects`
  }
  const queue = [{ cid: root, prefix: '' }]
  for (const { cid, prefix } of queue) {
    const kind = cid.code === dagPbCodec && decodeNode(cid, await get(cid)).kind
    if (kind === 'symlink' && denied.areHashed && (await resolvePath(get, root, prefix)).kind === 'directory')
      return `${unlisted} a link to a folder`
    if (kind !== 'directory' && kind !== 'shard') continue
    for await (const { name, cid: child } of listDirectory(get, cid, { entriesMax: comparedPathsMax })) {
      paths.add(prefix + name)
      if (queue.push({ cid: child, prefix: `${prefix}${name}/` }) > comparedPathsMax)
        return 'it has too many files to compare with the deny list'
    }
  }
  for (const path of paths)
    for (const spelling of spellingsOf(path))
      if (await denied.has(spelling)) return 'the deny list of this network names one of its paths'
  return undefined
}

/** The paths that an edge tries for one page (edge/sites/find-file.ts). */
function spellingsOf(path: string): Set<string> {
  const spellings = ['', '.html', '/index.html'].map(end => path.replace(/\.html$/, '') + end)
  return new Set(spellings.flatMap(one => [one, one.normalize('NFC'), one.normalize('NFD')]))
}

export async function redirectsIn(get: GetBlock, root: CID): Promise<Redirects> {
  const found = await resolvePath(get, root, '_redirects')
  if (found.kind !== 'file') return noRedirects
  const bytes = await buffer(readFile({ get, cid: found.cid, end: redirectsBytesMax + 1 }))
  return readRules({ _redirects: bytes }, { keepsValidLines: true }).rules.redirects
}
