// The state of an edge as a series of changes, of which the first is a whole copy (docs/design/backups.md).
//
//   series   for each change: its length, and a file of age with the gzip of its entries
//   entry    the length of a header, the header as JSON, and the pieces of the file that the header lists

import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import { decrypted, encrypted } from './encryption.ts'

export interface StateSource {
  /** Returns a stamp for each file, which changes with its content. */
  stamps(): Promise<ReadonlyMap<string, string>>
  /** Returns undefined if the file has been deleted. */
  read(name: string): Promise<Uint8Array | undefined>
}

export interface TeamState {
  /** When its last change was read. */
  readonly createdAt: number
  readonly files: ReadonlyMap<string, Buffer>
}

/** By file, its stamp and the hashes of its pieces. */
export type Digests = ReadonlyMap<string, { readonly stamp: string; readonly pieces: readonly string[] }>

/** A deleted file has no size. */
type Header = { readonly name: string; readonly size?: number; readonly pieces: readonly number[] }

/** Both sides hold a state in memory. */
export const stateBytesMax = 256 * 1024 * 1024
const pieceBytes = 2048
const passesMax = 4

/**
 * Returns the entries that lead from `before` to the present. It reads again what changes meanwhile, so that they show
 * one moment. Files that never rest are as consistent as in a backup. Fault bytes/too-large, and those of the source.
 */
export async function readChange(source: StateSource, before: Digests) {
  const digests = new Map(before)
  const entries: Uint8Array[] = []
  const changedFiles: string[] = []
  const add = (header: Header): void => {
    changedFiles.push(header.name)
    entries.push(...withLength(Buffer.from(JSON.stringify(header))))
  }
  let bytes = 0
  for (let pass = 0; pass < passesMax; pass++) {
    const stamps = await source.stamps()
    const names = [...new Set([...stamps.keys(), ...digests.keys()])]
    const touched = names.filter(name => stamps.get(name) !== digests.get(name)?.stamp)
    if (touched.length === 0) break
    for (const name of touched) {
      const content = stamps.has(name) ? await source.read(name) : undefined
      if (content === undefined) {
        if (digests.delete(name)) add({ name, pieces: [] })
        continue
      }
      const [known, pieces] = [digests.get(name)?.pieces, await hashesOf(content)]
      digests.set(name, { stamp: stamps.get(name)!, pieces })
      const changed = pieces.flatMap((piece, i) => (piece === known?.[i] ? [] : i))
      if (changed.length === 0 && pieces.length === known?.length) continue
      add({ name, size: content.length, pieces: changed })
      for (const i of changed) entries.push(pieceOf(content, i))
      if ((bytes += changed.length * pieceBytes) > stateBytesMax)
        throw new Fault('bytes/too-large', `it has more than ${sizeText(stateBytesMax)}`)
    }
  }
  return { digests, entries, changedFiles }
}

/** Returns the bytes that add a change to a series. */
export async function sealChange(entries: readonly Uint8Array[], recoveryKey: string): Promise<Buffer> {
  const packed = await promisify(gzip)(Buffer.concat(entries))
  return Buffer.concat(withLength(await buffer(await encrypted(inParts(packed), [recoveryKey]))))
}

/** The caller must have verified the series, because age does not prove who has encrypted it. */
export async function openSeries(series: Buffer, recoveryKey: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>()
  for (const changes = new Reader(series); !changes.isDone;) {
    const packed = await buffer(await decrypted(inParts(changes.withLength()), [recoveryKey]))
    for (const entries = new Reader(await promisify(gunzip)(packed)); !entries.isDone;) {
      const { name, size, pieces }: Header = JSON.parse(`${entries.withLength()}`)
      const content = Buffer.concat([files.get(name) ?? Buffer.alloc(1)], size ?? 0)
      for (const i of pieces) entries.take(pieceOf(content, i).length).copy(content, i * pieceBytes)
      if (size === undefined) files.delete(name)
      else files.set(name, content)
    }
  }
  return files
}

const pieceOf = (content: Uint8Array, i: number): Uint8Array =>
  content.subarray(i * pieceBytes, (i + 1) * pieceBytes)

function withLength(bytes: Uint8Array): Uint8Array[] {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(bytes.length)
  return [length, bytes]
}

async function hashesOf(content: Uint8Array): Promise<string[]> {
  const hashes: string[] = []
  for (let i = 0; i * pieceBytes < content.length; i++) {
    if (i % 64 === 0) await inSlice()
    hashes.push(hash('sha256', pieceOf(content, i), 'base64'))
  }
  return hashes
}

/** age computes in JavaScript, and visitors must not wait for a whole copy. */
async function* inParts(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  const partBytes = 64 * 1024
  for (let offset = 0; offset < bytes.length; offset += partBytes) {
    await inSlice()
    yield bytes.subarray(offset, offset + partBytes)
  }
}

class Reader {
  #rest: Buffer

  constructor(bytes: Buffer) {
    this.#rest = bytes
  }

  get isDone(): boolean {
    return this.#rest.length === 0
  }

  take(count: number): Buffer {
    const taken = this.#rest.subarray(0, count)
    this.#rest = this.#rest.subarray(count)
    return taken
  }

  withLength(): Buffer {
    return this.take(this.take(4).readUInt32BE())
  }
}
