// Compares two versions of a site file by file. Folders with the same hash are equal, so only those that differ are
// read: for one changed file among 20,000, a few blocks.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatCid, rawCodec } from '../../content/dag/cid.ts'
import { decodeNode, type Link as NamedLink } from '../../content/dag/decode-node.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'

export interface FileChange {
  readonly path: string
  readonly change: 'added' | 'changed' | 'removed'
  /** 0 for a removed file. */
  readonly bytes: number
  /** 0 for an added file. */
  readonly bytesBefore: number
}

export interface SiteTree {
  /** Undefined for a site without files. */
  readonly root: CID | undefined
  /** Called for folders, and for files of several blocks whose size is unknown. */
  readonly get: GetBlock
  /** Size of a file by its path, if it is known without its blocks. */
  readonly sizeOf?: (path: string) => number | undefined
}

interface Link {
  readonly cid: CID
  readonly totalBytes: number
}

interface Folder {
  readonly cid: CID
  /** Undefined unless the folder is sharded. */
  readonly fanout?: number
  /** Links of its top node. */
  readonly links: readonly NamedLink[]
}

type Entry = { readonly sizeBytes: number } | Folder

/** A few folders that link to each other repeatedly can expand to a practically unlimited number of paths. */
const entriesMax = 1_000_000

async function read(
  { get, sizeOf }: SiteTree,
  path: string,
  link: Link | undefined,
): Promise<Entry | undefined> {
  if (link === undefined) return undefined
  const { cid, totalBytes } = link
  const known = path === '' ? undefined : (sizeOf?.(path) ?? (cid.code === rawCodec ? totalBytes : undefined))
  if (known !== undefined) return { sizeBytes: known }
  const node = decodeNode(cid, await get(cid))
  // A root that is a file is served as the start page.
  if (node.kind === 'file' && path === '')
    return { cid, links: [{ name: 'index.html', cid, totalBytes: node.sizeBytes }] }
  if (node.kind === 'file') return { sizeBytes: node.sizeBytes }
  if (node.kind === 'symlink') return { sizeBytes: 0 }
  return { cid, links: node.links, ...(node.kind === 'shard' && { fanout: node.fanout }) }
}

/** Leaves out the shards that `other` has too, because a large folder has hundreds. */
async function entriesOf(get: GetBlock, folder?: Folder, other?: Folder): Promise<Map<string, Link>> {
  if (folder?.fanout === undefined) return new Map(folder?.links.map(link => [link.name, link]))
  const ofOther = new Map(
    other?.fanout === folder.fanout ? other.links.map(link => [link.name, link.cid]) : [],
  )
  const skips = ({ name, cid }: NamedLink): boolean => cid.equals(ofOther.get(name))
  const entries = new Map<string, Link>()
  for await (const entry of listDirectory(get, folder.cid, { entriesMax, skips }))
    entries.set(entry.name, entry)
  return entries
}

/** Generators write a folder for each page. */
const hasOnlyPages = (entry: Entry | undefined): boolean =>
  entry !== undefined &&
  'links' in entry &&
  entry.links.every(({ name }) => /\.(html|json|txt|xml)$/.test(name))

/**
 * Returns the changes by path. `skipsPages` leaves out the subfolders in which `after` has only pages and their data.
 * Faults: content/unsupported, bytes/too-large, and those of `get`.
 */
export async function compareVersions(
  before: SiteTree,
  after: SiteTree,
  { skipsPages = false } = {},
): Promise<FileChange[]> {
  const changes: FileChange[] = []
  let entries = 0
  const compare = async (path: string, a: Link | undefined, b: Link | undefined): Promise<void> => {
    if (a && b && formatCid(a.cid) === formatCid(b.cid)) return
    if (skipsPages && path !== '' && hasOnlyPages(await read(after, path, b))) return
    const [left, right] = await Promise.all([read(before, path, a), read(after, path, b)])
    const isRemoved = left && 'sizeBytes' in left
    const isAdded = right && 'sizeBytes' in right
    if (isRemoved || isAdded) {
      const change = isRemoved && isAdded ? 'changed' : isAdded ? 'added' : 'removed'
      const sizeOf = (entry: Entry | undefined): number =>
        entry !== undefined && 'sizeBytes' in entry ? entry.sizeBytes : 0
      changes.push({ path, change, bytes: sizeOf(right), bytesBefore: sizeOf(left) })
    }
    const [oldFolder, newFolder] = [left, right].map(entry => (entry && 'links' in entry ? entry : undefined))
    if (oldFolder === undefined && newFolder === undefined) return
    const [old, current] = await Promise.all([
      entriesOf(before.get, oldFolder, newFolder),
      entriesOf(after.get, newFolder, oldFolder),
    ])
    const names = new Set([...old.keys(), ...current.keys()])
    entries += names.size
    if (entries > entriesMax)
      throw new Fault('bytes/too-large', `the versions differ in more than ${entriesMax} paths`)
    const below = (name: string): string => (path === '' ? name : `${path}/${name}`)
    await Promise.all([...names].map(name => compare(below(name), old.get(name), current.get(name))))
  }
  const linkTo = (root: CID | undefined): Link | undefined => root && { cid: root, totalBytes: 0 }
  await compare('', linkTo(before.root), linkTo(after.root))
  return changes.sort((a, b) => (a.path < b.path ? -1 : 1))
}
