// CAR version 1: many blocks in one stream, used for uploads. (https://ipld.io/specs/transport/car/carv1/)
//
//   varint length | dag-cbor { roots, version: 1 }      then for each block      varint length | CID | bytes
//
// @ipld/car reads the header and the sections. Every block is verified, here or by the store.
// Sections are written directly: they are three concatenated strings, and the library's writer loses errors of the
// source of the blocks.

import { CarWriter } from '@ipld/car'
import { createDecoder } from '@ipld/car/decoder'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import { concatBytes } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type Block, blockBytesMax, verifiedBlock } from './block.ts'
import { supportedCid } from './cid.ts'
import { PieceReader } from './piece-reader.ts'

export type CarBounds = {
  readonly blocksMax: number
  /** Limit for the whole stream. */
  readonly bytesMax: number
}

const rootsMax = 16
/** 16 roots of 40 bytes, with room for identity CIDs. */
const headerBytesMax = 4096

/** Throws what `blocks` throws. */
export async function* writeCar(
  roots: readonly CID[],
  blocks: AsyncIterable<Block> | Iterable<Block>,
): AsyncGenerator<Uint8Array> {
  yield await carHeader(roots)
  for await (const block of blocks) {
    const head = new Uint8Array(sectionHeadBytes(block))
    writeSectionHead(block, head, 0)
    yield head
    yield block.bytes
  }
}

/** Returns the size of the length and the CID, which precede the bytes of a block. */
export function sectionHeadBytes({ cid, bytes }: Block): number {
  return varint.encodingLength(cid.byteLength + bytes.length) + cid.byteLength
}

/** Returns the offset at which the bytes of the block belong. */
export function writeSectionHead(block: Block, target: Uint8Array, offset: number): number {
  const { cid, bytes } = block
  const end = offset + sectionHeadBytes(block)
  varint.encodeTo(cid.byteLength + bytes.length, target, offset)
  target.set(cid.bytes, end - cid.byteLength)
  return end
}

export async function carHeader(roots: readonly CID[]): Promise<Uint8Array> {
  const { writer, out } = CarWriter.create([...roots])
  const closed = writer.close()
  const parts: Uint8Array[] = []
  for await (const part of out) parts.push(part)
  await closed
  return concatBytes(parts)
}

/**
 * Resolves after the header is read. Blocks are verified, in the order of the stream. The stream is valid if it was
 * consumed to its end. Throws `bytes/malformed`, `bytes/too-large`, `content/mismatch`, `content/unsupported`, and what
 * the source throws.
 */
export function readCar(source: AsyncIterable<Uint8Array>, bounds: CarBounds): Promise<Car> {
  return openCar(source, bounds, verifiedBlock)
}

/** As `readCar`, for a caller that passes each block to `Blocks.put`, which verifies it on another thread. */
export function readUnverifiedCar(source: AsyncIterable<Uint8Array>, bounds: CarBounds): Promise<Car> {
  return openCar(source, bounds, (cid, bytes) => ({ cid, bytes }))
}

type Car = { readonly roots: readonly CID[]; readonly blocks: AsyncGenerator<Block> }
type ToBlock = (cid: CID, bytes: Uint8Array) => Block

async function openCar(source: AsyncIterable<Uint8Array>, bounds: CarBounds, toBlock: ToBlock): Promise<Car> {
  const failure: { source?: unknown } = {}
  const pieces = counted(source, bounds.bytesMax, failure)
  const reader = new PieceReader(pieces, headerBytesMax)
  const decoder = createDecoder(reader)
  const read = guard(failure)
  try {
    const head = await read(() => decoder.header())
    reader.sectionBytesMax = blockBytesMax
    if (head.version !== 1) throw new Fault('content/unsupported', `CAR version ${head.version}`)
    if (head.roots.length > rootsMax)
      throw new Fault('bytes/too-large', `a CAR of ${head.roots.length} roots`)
    const roots = head.roots.map(supportedCid)
    return { roots, blocks: sections(decoder.blocks(), read, bounds.blocksMax, pieces, toBlock) }
  } catch (error) {
    await pieces.return(undefined)
    throw error
  }
}

type Read = <T>(step: () => Promise<T>) => Promise<T>

async function* sections(
  blocks: AsyncGenerator<{ cid: CID; bytes: Uint8Array }>,
  read: Read,
  blocksMax: number,
  source: AsyncGenerator<Uint8Array>,
  toBlock: ToBlock,
): AsyncGenerator<Block> {
  try {
    for (let count = 1; ; count++) {
      const next = await read(() => blocks.next())
      if (next.done) return
      if (count > blocksMax) throw new Fault('bytes/too-large', `a CAR of more than ${blocksMax} blocks`)
      const { cid, bytes } = next.value
      yield toBlock(supportedCid(cid), bytes)
    }
  } finally {
    // The library never closes its source, such as a socket.
    await source.return(undefined)
  }
}

/** Turns errors of the library into Faults; errors of the source pass unchanged. */
function guard(failure: { source?: unknown }): Read {
  return async step => {
    try {
      return await step()
    } catch (cause) {
      if ('source' in failure) throw failure.source
      if (isFault(cause)) throw cause
      throw new Fault('bytes/malformed', 'not a CAR stream', { cause })
    }
  }
}

async function* counted(
  source: AsyncIterable<Uint8Array>,
  bytesMax: number,
  failure: { source?: unknown },
): AsyncGenerator<Uint8Array> {
  let bytes = 0
  try {
    for await (const piece of source) {
      bytes += piece.length
      if (bytes > bytesMax) throw new Fault('bytes/too-large', `a CAR of more than ${bytesMax} bytes`)
      yield piece
    }
  } catch (error) {
    failure.source = error
    throw error
  }
}
