// Streams the bytes [start, end) of a file in order, while its blocks are still arriving.
//
// The tree is expanded from the left: `parts` lists the parts of the file in order, and the first few are being
// loaded. When the first part is an inner node, its children inside the range replace it. Each node states the size of
// its children, so a range needs only the blocks that it covers. A child of another size ends the stream with an
// error; all bytes before it were verified.
//
// The window limits how many parts load ahead. It doubles when the reader spent a good part of the time waiting, and
// shrinks while blocks wait for the reader. A reader that pauses stops the loading, which is the only back-pressure.
// Loaded blocks are referenced weakly: the block cache holds them, within one limit for all readers, and a paused
// reader holds one block.
//
// A reader that can send files gets verified blocks of this machine as files, in runs. What it did not send is loaded
// and read. The last part always comes as bytes: it follows when all others have been sent without an error. Only the
// requested bytes of its file are read, so a range puts no block into the cache.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import type { BodyPart, FilePart, FileRun, StoredFile } from '../../base/file-part.ts'
import { formatCid, rawCodec } from './cid.ts'
import { decodeNode, type Node } from './decode-node.ts'

export type ReadOptions = {
  readonly get: (cid: CID, signal: AbortSignal) => Promise<Uint8Array>
  readonly cid: CID
  /** Offset of the first byte, 0 by default. */
  readonly start?: number
  /** Offset after the last byte; by default, and at most, the end of the file. */
  readonly end?: number
  /** Maximum number of blocks that are loading or loaded ahead. */
  readonly windowBlocks?: number
  /** Clock in ms; without it the window has its maximum size. */
  readonly now?: () => number
  readonly signal?: AbortSignal
}

export type PartOptions = ReadOptions & {
  readonly decode?: typeof decodeNode
  readonly files?: LeafFiles | undefined
}

export interface LeafFiles {
  /** Returns the file of a verified block on this machine. */
  of(cid: CID): StoredFile | undefined
  /** Returns undefined if the file has changed. */
  read(part: FilePart): Promise<Uint8Array | undefined>
}

type Part = {
  readonly cid: CID
  /** Offset of its bytes in the file. */
  readonly offset: number
  /** Size as stated by the parent; unknown for the root. */
  readonly sizeBytes: number | undefined
  readonly depth: number
  /** Set while it is loading. */
  loading?: Promise<Uint8Array>
  /** Set when it is loaded, for as long as the block cache or another reader holds it. */
  loaded?: WeakRef<Uint8Array>
  /** The reader could not send its file. */
  isUnsent?: boolean
}

type FileNode = Extract<Node, { kind: 'file' }>

const windowDefault = 16
/** Files in the first run, and in the longest: 16 MiB of full blocks. A run doubles the last one if that was sent. */
const runFiles = { first: 4, max: 64 }
/** With 174 links a level, 32 levels are 10^71 bytes: a deeper file is an attack. */
const depthMax = 32

/** Created once, because an abort without a reason creates an error with its stack each time. */
const readerClosed = new Error('the reader was closed')

/** Throws `content/unsupported` unless `cid` is a file, and `bytes/malformed` for contradictory sizes. */
export function readFile(options: ReadOptions): AsyncGenerator<Uint8Array, void, undefined> {
  // Without `files`, all parts are bytes.
  return readParts(options) as AsyncGenerator<Uint8Array, void, undefined>
}

/** `readFile` for readers that can send files. Throws the same. */
export async function* readParts(options: PartOptions): AsyncGenerator<BodyPart, void, undefined> {
  const { get, files, decode = decodeNode } = options
  let start = options.start ?? 0
  const end = options.end ?? Number.POSITIVE_INFINITY
  // Most files are one raw block, which needs no tree and no window.
  if (options.cid.code === rawCodec && options.signal !== undefined && start < end) {
    options.signal.throwIfAborted()
    const slice = (await get(options.cid, options.signal)).subarray(start, end)
    if (slice.length > 0) yield slice
    return
  }
  const window = createWindow(Math.max(1, options.windowBlocks ?? windowDefault), options.now)
  const leave = new AbortController()
  const signal = options.signal ?? leave.signal
  // Only parts that load ahead can outlast the reader, and their signal costs as much as a short range.
  let ahead: AbortSignal | undefined
  const getAhead = (cid: CID) => get(cid, (ahead ??= AbortSignal.any([leave.signal, signal])))
  /** In reverse order: the next part is the last element, where arrays are fast. */
  const parts: Part[] = [{ cid: options.cid, offset: 0, sizeBytes: undefined, depth: 0 }]
  if (start >= end) return
  let filesMax = runFiles.first
  try {
    for (;;) {
      if (parts.length === 0) return
      signal.throwIfAborted()
      const run = files && takeFiles(parts, files, start, filesMax)
      if (run !== undefined) {
        yield run.files
        const { sentBytes, length } = run.files
        filesMax = sentBytes === length ? Math.min(runFiles.max, 2 * filesMax) : runFiles.first
        start = Math.max(start, run.taken[0]!.offset) + sentBytes
        restoreUnsent(parts, run.taken, start)
        continue
      }
      const part = parts.pop()!
      const lastFile = files && parts.length === 0 ? fileOf(part, files, start, end) : undefined
      const lastBytes = lastFile && (await files!.read(lastFile))
      if (lastBytes !== undefined) {
        yield lastBytes
        return
      }
      const block = part.loading ?? part.loaded?.deref() ?? get(part.cid, signal)
      // After a part that was not sent, the next ones can be sent again.
      if (!part.isUnsent) loadAhead(parts, window.blocks() - 1, getAhead)
      window.waitStarted()
      const node = fileNodeOf(part, decode(part.cid, await block))
      window.arrived()
      const slice = node.data.subarray(Math.max(0, start - part.offset), Math.max(0, end - part.offset))
      for (const child of childrenWithin(part, node, start, end).reverse()) parts.push(child)
      if (slice.length > 0) {
        yield slice
        window.consumed()
      }
    }
  } finally {
    if (ahead !== undefined) leave.abort(readerClosed)
  }
}

/** Returns the bytes of a part within [start, end), if they lie in a file. */
function fileOf(part: Part, files: LeafFiles, start: number, end: number): FilePart | undefined {
  const { cid, offset, sizeBytes } = part
  const file = cid.code === rawCodec && !part.isUnsent ? files.of(cid) : undefined
  if (file === undefined || file.version.sizeBytes !== sizeBytes) return undefined
  return { ...file, start: Math.max(0, start - offset), end: Math.min(sizeBytes, end - offset) }
}

/** Takes the next parts if they are files, but not the last part of all. */
function takeFiles(
  parts: Part[],
  source: LeafFiles,
  start: number,
  filesMax: number,
): { taken: Part[]; files: FileRun } | undefined {
  const taken: Part[] = []
  const files: FilePart[] = []
  let length = 0
  while (parts.length > 1 && files.length < filesMax) {
    const file = fileOf(parts.at(-1)!, source, start, Number.POSITIVE_INFINITY)
    if (file === undefined) break
    files.push(file)
    length += file.end - file.start
    taken.push(parts.pop()!)
  }
  return files.length === 0 ? undefined : { taken, files: { parts: files, length, sentBytes: 0 } }
}

function restoreUnsent(parts: Part[], taken: readonly Part[], position: number): void {
  const unsent = taken.filter(({ offset, sizeBytes }) => offset + sizeBytes! > position)
  if (unsent[0] !== undefined) unsent[0].isUnsent = true
  parts.push(...unsent.reverse())
}

/** The window grows when the reader waits longer than this share of the time that it spends on a block. */
const waitShareMax = 1 / 8
const initialWindow = 4

function createWindow(max: number, now?: () => number) {
  if (now === undefined) return { blocks: () => max, waitStarted() {}, arrived() {}, consumed() {} }
  let blocks = Math.min(initialWindow, max)
  let waitingSince = 0
  let arrivedAt = now()
  let waitedMs = 0
  return {
    blocks: () => blocks,
    waitStarted() {
      waitingSince = now()
    },
    arrived() {
      arrivedAt = now()
      waitedMs += arrivedAt - waitingSince
    },
    /** The reader has consumed the last part. */
    consumed() {
      const usedMs = now() - arrivedAt
      blocks = waitedMs > waitShareMax * usedMs ? Math.min(max, 2 * blocks) : Math.max(1, blocks - 1)
      waitedMs = 0
    },
  }
}

function loadAhead(parts: readonly Part[], window: number, get: (cid: CID) => Promise<Uint8Array>): void {
  for (let i = parts.length - 1; i >= Math.max(0, parts.length - window); i--) {
    const part = parts[i]!
    if (part.loading ?? part.loaded) continue
    part.loading = get(part.cid)
    // An error of a part that is never reached is ignored; one that is reached throws again.
    part.loading.then(
      bytes => {
        part.loaded = new WeakRef(bytes)
        delete part.loading
      },
      () => {},
    )
  }
}

function fileNodeOf(part: Part, node: Node): FileNode {
  if (node.kind !== 'file') throw new Fault('content/unsupported', `${formatCid(part.cid)} is not a file`)
  if (part.sizeBytes !== undefined && part.sizeBytes !== node.sizeBytes) {
    throw new Fault(
      'bytes/malformed',
      `a part of ${node.sizeBytes} bytes; its parent states ${part.sizeBytes}`,
    )
  }
  if (node.links.length > 0 && part.depth >= depthMax) {
    throw new Fault('bytes/malformed', `a file deeper than ${depthMax} levels`)
  }
  return node
}

function childrenWithin(
  parent: Part,
  { data, links, blockSizes }: FileNode,
  start: number,
  end: number,
): Part[] {
  const children: Part[] = []
  for (let i = 0, offset = parent.offset + data.length; i < links.length && offset < end; i++) {
    const sizeBytes = blockSizes[i]!
    if (sizeBytes > 0 && offset + sizeBytes > start)
      children.push({ cid: links[i]!.cid, offset, sizeBytes, depth: parent.depth + 1 })
    offset += sizeBytes
  }
  return children
}
