// Resolves a path below a root, such as `a/b/c.html`, through directories and shards: one block a level.
//
// Paths come from URLs and are untrusted: segments that no directory can contain ('..', an empty segment, NUL) are
// missing, as if the directory had been searched for them. A symlink is followed if its target is inside the root.

import { posix } from 'node:path'
import { text } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { inlineBytes } from './cid.ts'
import { decodeNode, deeperShard, findLink, type Link, type Node } from './decode-node.ts'
import { readFile } from './read-file.ts'
import { slotLabels } from './sharded-directory.ts'

/** Returns the verified bytes of one block. Throws `content/missing` if no provider has it. */
export type GetBlock = (cid: CID) => Promise<Uint8Array>
/**
 * As `GetBlock`, for a block on a path. `rest` is the path from this block on, so that the next blocks can be fetched
 * with it.
 */
export type GetOnPath = (cid: CID, rest?: string) => Promise<Uint8Array>

/** `decodeNode`, or a caching version of it. */
export type Decode = (cid: CID, bytes: Uint8Array) => Node

export type Resolved =
  { kind: 'file'; cid: CID; sizeBytes: number } | { kind: 'directory'; cid: CID } | { kind: 'missing' }

/** The node at the end of a path. */
export type PathEnd = {
  readonly cid: CID
  readonly node: Node
  /** The root and the CID after each segment; the last one is `cid`. */
  readonly roots: readonly CID[]
}

/** Yields the next required block with the rest of the path, and receives its verified bytes. */
type PathWalk<Result> = Generator<readonly [cid: CID, rest: string | undefined], Result, Uint8Array>

/** PATH_MAX of Linux. */
const pathCharactersMax = 4096
const segmentsMax = 128
const symlinksMax = 8

/**
 * `path` is percent-decoded, with segments joined by '/'; '' is the root itself, and a trailing '/' requires a
 * directory. A root that is one HTML file is its own `index.html`. Throws what `get` throws, and
 * Faults for malformed nodes.
 */
export async function resolvePath(
  get: GetOnPath,
  root: CID,
  path: string,
  decode: Decode = decodeNode,
): Promise<Resolved> {
  return resolvedAs(isValidPath(path) ? await followSymlinks(get, root, path, decode) : undefined, path)
}

/** `resolvePath` without waiting. Undefined if `get` lacks a block, for a symlink, and if the root is a file. */
export function resolvePathNow(
  get: (cid: CID) => Uint8Array | undefined,
  root: CID,
  path: string,
  decode: Decode = decodeNode,
): Resolved | undefined {
  if (!isValidPath(path)) return { kind: 'missing' }
  const segments = segmentsOf(path)
  const steps = descendToLeaf(root, segments, decode)
  let step = steps.next()
  while (!step.done) {
    const bytes = get(step.value[0])
    if (bytes === undefined) return undefined
    step = steps.next(bytes)
  }
  const end = step.value
  if (end?.node.kind === 'symlink' || (end?.node.kind === 'file' && end.roots.length === 1)) return undefined
  return resolvedAs(end?.roots.length === segments.length + 1 ? end : undefined, path)
}

function resolvedAs(end: PathEnd | undefined, path: string): Resolved {
  if (end === undefined) return { kind: 'missing' }
  const { cid, node } = end
  if (node.kind !== 'file') return { kind: 'directory', cid }
  return path.endsWith('/') ? { kind: 'missing' } : { kind: 'file', cid, sizeBytes: node.sizeBytes }
}

/** No segment is empty, '.' or '..', or contains NUL. */
function isValidPath(path: string): boolean {
  return !/\/\/|(?:^|\/)\.\.?(?:\/|$)|\0/.test(path)
}

async function followSymlinks(
  get: GetOnPath,
  root: CID,
  path: string,
  decode: Decode,
): Promise<PathEnd | undefined> {
  let segments = segmentsOf(path)
  for (let followed = 0; followed <= symlinksMax; followed++) {
    const end = await run(descendToLeaf(root, segments, decode), get)
    if (end === undefined) return undefined
    const depth = end.roots.length - 1
    if (end.node.kind !== 'symlink') {
      const isPage = depth === 0 && path === 'index.html' && (await isHtml(get, root))
      return depth === segments.length || isPage ? end : undefined
    }
    const target = posix.join(...segments.slice(0, depth - 1), end.node.target, ...segments.slice(depth))
    if (depth === 0 || end.node.target.startsWith('/') || /^\.\.(\/|$)/.test(target)) return undefined
    segments = segmentsOf(target).filter(segment => segment !== '.')
  }
  return undefined
}

async function isHtml(get: GetOnPath, cid: CID): Promise<boolean> {
  const start = await text(readFile({ get: part => get(part), cid, end: 1024 }))
  return /^\s*<(!--|(!doctype html|html|head|body|meta|title|script|h1|div|p)\b)/i.test(start)
}

/** Follows no symlink, and ignores empty segments. Undefined if the path does not exist. */
export function findPathEnd(
  get: GetOnPath,
  where: { readonly root: CID; readonly path: string },
  decode: Decode = decodeNode,
): Promise<PathEnd | undefined> {
  return run(descend(where.root, where.path, decode), get)
}

async function run<Result>(steps: PathWalk<Result>, get: GetOnPath): Promise<Result> {
  let step = steps.next()
  while (!step.done) step = steps.next(await get(...step.value))
  return step.value
}

/** The lookup without I/O, one block after the other. */
export function* descend(
  root: CID,
  path: string,
  decode: Decode = decodeNode,
): PathWalk<PathEnd | undefined> {
  const segments = segmentsOf(path)
  const end = yield* descendToLeaf(root, segments, decode)
  return end?.roots.length === segments.length + 1 ? end : undefined
}

/** Ends early at a file or symlink. */
function* descendToLeaf(
  root: CID,
  segments: readonly string[],
  decode: Decode,
): PathWalk<PathEnd | undefined> {
  const path = segments.join('/')
  if (path.length > pathCharactersMax || segments.length > segmentsMax) return undefined
  const roots = [root]
  let node = yield* open(decode, root, path)
  for (const [i, segment] of segments.entries()) {
    if (node.kind === 'file' || node.kind === 'symlink') break
    const link: Link | undefined = yield* entry(decode, node, segment)
    if (link === undefined) return undefined
    roots.push(link.cid)
    node = yield* open(decode, link.cid, segments.slice(i + 1).join('/'))
  }
  return { cid: roots.at(-1)!, node, roots }
}

function* open(decode: Decode, cid: CID, rest: string | undefined): PathWalk<Node> {
  return decode(cid, inlineBytes(cid) ?? (yield [cid, rest]))
}

/** The link with this name in a directory or in the root of a sharded directory. */
function* entry(decode: Decode, node: Node, name: string): PathWalk<Link | undefined> {
  if (node.kind === 'directory') return findLink(node, name)
  if (node.kind !== 'shard') return undefined
  const { fanout } = node
  for (const label of slotLabels(name, fanout)) {
    const link: Link | undefined = findLink(node, label)
    if (link === undefined) return undefined
    if (link.name.length > label.length) return link.name === label + name ? link : undefined
    node = deeperShard(yield* open(decode, link.cid, undefined), fanout)
  }
  return undefined
}

function segmentsOf(path: string): string[] {
  return path.split('/').filter(segment => segment !== '')
}
