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
// and read. The last block always is: it follows when all others have been sent without an error.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import type { BodyPart, FileRun, StoredFile } from '../../base/file-part.ts'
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
  /** The file of a verified block on this machine. */
  readonly fileOf?: ((cid: CID) => StoredFile | undefined) | undefined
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

const windowDefault = 16
/** Files in the first run, and in the longest: 16 MiB of full blocks. A run doubles the last one if that was sent. */
const runFiles = { first: 4, max: 64 }
/** With 174 links a level, 32 levels are 10^71 bytes: a deeper file is an attack. */
const depthMax = 32

/** Created once, because an abort without a reason creates an error with its stack each time. */
const readerClosed = new Error('the reader was closed')

/** Throws `content/unsupported` unless `cid` is a file, and `bytes/malformed` for contradictory sizes. */
export function readFile(options: ReadOptions): AsyncGenerator<Uint8Array, void, undefined> {
  // Without `fileOf`, all parts are bytes.
  return readParts(options) as AsyncGenerator<Uint8Array, void, undefined>
}

/** `readFile` for readers that can send files. Throws the same. */
export async function* readParts(options: PartOptions): AsyncGenerator<BodyPart, void, undefined> {
  const { fileOf, decode = decodeNode } = options
  let start = options.start ?? 0
  const end = options.end ?? Number.POSITIVE_INFINITY
  // Most files are one raw block, which needs no tree and no window.
  if (options.cid.code === rawCodec && options.signal !== undefined && start < end) {
    options.signal.throwIfAborted()
    const slice = (await options.get(options.cid, options.signal)).subarray(start, end)
    if (slice.length > 0) yield slice
    return
  }
  const window = createWindow(Math.max(1, options.windowBlocks ?? windowDefault), options.now)
  const leave = new AbortController()
  const signal = options.signal ? AbortSignal.any([leave.signal, options.signal]) : leave.signal
  /** In reverse order: the next part is the last element, where arrays are fast. */
  const parts: Part[] = [{ cid: options.cid, offset: 0, sizeBytes: undefined, depth: 0 }]
  if (start >= end) return
  let filesMax = runFiles.first
  try {
    for (;;) {
      const run = fileOf && takeFiles(parts, fileOf, start, filesMax)
      if (run !== undefined) {
        signal.throwIfAborted()
        yield run.files
        const { sentBytes, length } = run.files
        filesMax = sentBytes === length ? Math.min(runFiles.max, 2 * filesMax) : runFiles.first
        start = Math.max(start, run.taken[0]!.offset) + sentBytes
        restoreUnsent(parts, run.taken, start)
        continue
      }
      // After a part that was not sent, the next ones can be sent again.
      loadAhead(parts, parts.at(-1)?.isUnsent ? 1 : window.blocks(), options.get, signal)
      const part = parts.pop()
      if (part === undefined) return
      signal.throwIfAborted()
      window.waitStarted()
      const { data, children } = open(
        part,
        decode(part.cid, await (part.loading ?? part.loaded?.deref() ?? options.get(part.cid, signal))),
      )
      window.arrived()
      const slice = data.subarray(Math.max(0, start - part.offset), Math.max(0, end - part.offset))
      for (const child of children.reverse()) {
        const covers = child.offset < end && child.offset + child.sizeBytes! > start
        if (covers && child.sizeBytes! > 0) parts.push(child)
      }
      if (slice.length > 0) {
        yield slice
        window.consumed()
      }
    }
  } finally {
    leave.abort(readerClosed)
  }
}

/** Takes the next parts if they are files, but not the last part of all. */
function takeFiles(
  parts: Part[],
  fileOf: NonNullable<PartOptions['fileOf']>,
  start: number,
  filesMax: number,
): { taken: Part[]; files: FileRun } | undefined {
  const taken: Part[] = []
  const files: FileRun['parts'][number][] = []
  let length = 0
  while (parts.length > 1 && files.length < filesMax) {
    const part = parts.at(-1)!
    const file = part.cid.code === rawCodec && !part.isUnsent ? fileOf(part.cid) : undefined
    if (file === undefined || file.version.sizeBytes !== part.sizeBytes) break
    const from = Math.max(0, start - part.offset)
    files.push({ ...file, start: from, end: part.sizeBytes })
    length += part.sizeBytes - from
    taken.push(part)
    parts.pop()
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

function loadAhead(
  parts: readonly Part[],
  window: number,
  get: ReadOptions['get'],
  signal: AbortSignal,
): void {
  for (let i = parts.length - 1; i >= Math.max(0, parts.length - window); i--) {
    const part = parts[i]!
    if (part.loading ?? part.loaded) continue
    part.loading = get(part.cid, signal)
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

function open(part: Part, node: Node): { data: Uint8Array; children: Part[] } {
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
  let offset = part.offset + node.data.length
  const children = node.links.map(({ cid }, i) => {
    const child = { cid, offset, sizeBytes: node.blockSizes[i]!, depth: part.depth + 1 }
    offset += child.sizeBytes
    return child
  })
  return { data: node.data, children }
}
