// CAR files as a set of blocks: each file is indexed once, and blocks are read from it on request.
//
// The index has the hash, file and offset of each block, about 150 bytes. Indexing reads the heads of the sections and
// skips their content, so a file of many gigabytes is ready in seconds. Every block is verified when it is read, since
// the file may change or be wrong. @ipld/car parses CAR version 1, and version 1 inside version 2, with a reader that
// can skip. (https://ipld.io/specs/transport/car/) Copying the blocks into a store would take the space twice.

import { type FileHandle, open } from 'node:fs/promises'
import { createDecoder } from '@ipld/car/decoder'
import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { blockBytesMax } from '../dag/block.ts'
import { inlineBytes, verifies } from '../dag/cid.ts'

export interface CarFiles {
  /** In file order. */
  readonly roots: readonly CID[]
  readonly blocks: number
  /** Returns a block of any codec; undefined if no file has it or its hash is wrong. */
  get(cid: CID): Promise<Uint8Array | undefined>
  has(cid: CID): boolean
  close(): Promise<void>
}

interface Location {
  readonly file: FileHandle
  readonly offset: number
  readonly sizeBytes: number
}

/** The index of this many blocks takes 600 MB. */
const blocksMax = 4 * 2 ** 20
/** A header with 25,000 roots fits. The heads of sections are shorter. */
const headBytesMax = 2 ** 20
/** One read covers about forty small sections. */
const windowBytes = 8 * 1024

/** Throws `config/unreadable`, and `bytes/malformed` or `bytes/too-large` for an invalid CAR. */
export async function openCarFiles(paths: readonly string[]): Promise<CarFiles> {
  const files: FileHandle[] = []
  const locations = new Map<string, Location>()
  const roots: CID[] = []
  const close = async (): Promise<void> => void (await Promise.all(files.map(file => file.close())))
  try {
    for (const path of paths) {
      const file = await open(path).catch(cause => {
        throw unreadable(path, cause)
      })
      files.push(file)
      roots.push(...(await index(path, file, locations)))
    }
  } catch (error) {
    await close()
    throw error
  }
  return {
    roots,
    blocks: locations.size,
    get: async cid => inlineBytes(cid) ?? read(cid, locations.get(keyOf(cid))),
    has: cid => inlineBytes(cid) !== undefined || locations.has(keyOf(cid)),
    close,
  }
}

/** The key is the hash alone, because the bytes do not depend on the version and codec of the CID. */
function keyOf(cid: CID): string {
  return Buffer.from(cid.multihash.bytes).toString('latin1')
}

async function read(cid: CID, location: Location | undefined): Promise<Uint8Array | undefined> {
  if (location === undefined) return undefined
  const bytes = await at(location.file, location.offset, location.sizeBytes)
  return bytes.length === location.sizeBytes && verifies(cid, bytes) ? bytes : undefined
}

async function index(
  path: string,
  file: FileHandle,
  locations: Map<string, Location>,
): Promise<readonly CID[]> {
  const { size } = await file.stat()
  try {
    const decoder = createDecoder(skippingReader(file))
    const { roots } = await decoder.header()
    for await (const { cid, blockOffset: offset, blockLength: sizeBytes } of decoder.blocksIndex()) {
      if (offset + sizeBytes > size)
        throw new Fault('bytes/malformed', `the file ends within a block at ${offset}`)
      if (sizeBytes > blockBytesMax)
        throw new Fault('bytes/too-large', `a block of ${sizeBytes} bytes at ${offset}`)
      if (locations.size >= blocksMax) throw new Fault('bytes/too-large', `more than ${blocksMax} blocks`)
      locations.set(keyOf(cid), { file, offset, sizeBytes })
    }
    return roots
  } catch (cause) {
    const why = (cause as Error).message
    throw new Fault(isFault(cause) ? cause.code : 'bytes/malformed', `${path} is not a valid CAR: ${why}`, {
      hint: 'Use a complete CAR file, for example from `/ipfs/<root>?format=car`.',
      cause,
    })
  }
}

/** The library reads through a moving window, so that skipping costs nothing. */
function skippingReader(file: FileHandle): Parameters<typeof createDecoder>[0] {
  let pos = 0
  let window: Uint8Array = new Uint8Array(0)
  let windowAt = 0
  const upTo = async (length: number): Promise<Uint8Array> => {
    if (!(length <= headBytesMax)) throw new Fault('bytes/too-large', `a head of ${length} bytes`)
    if (pos < windowAt || pos + length > windowAt + window.length) {
      window = await at(file, pos, Math.max(length, windowBytes))
      windowAt = pos
    }
    return window.subarray(pos - windowAt, pos - windowAt + length)
  }
  const seek = (length: number): void => {
    pos += length
  }
  return {
    upTo,
    async exactly(length, andSeek) {
      const bytes = await upTo(length)
      if (bytes.length < length) throw new Fault('bytes/malformed', `it ends at ${pos + bytes.length}`)
      if (andSeek) seek(length)
      return bytes
    },
    seek,
    get pos() {
      return pos
    },
  }
}

/** Returns fewer bytes at the end of the file. */
async function at(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length)
  let filled = 0
  while (filled < length) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled)
    if (bytesRead === 0) return bytes.subarray(0, filled)
    filled += bytesRead
  }
  return bytes
}
