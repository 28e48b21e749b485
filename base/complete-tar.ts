// Checks that a tar archive is complete (POSIX.1-2017, pax; GNU tar's manual, "Basic Tar Format").
//
// tar programs and tar-stream accept an archive that is cut between two files, and stop at a zeroed header. The last
// bytes prove nothing, because files of databases end in zeros too. So this follows the headers to the end marker.

import { Fault } from './fault.ts'

const blockBytes = 512
const zeros = Buffer.alloc(blockBytes)
const paxBytesMax = 16 * 1024 * 1024
/** Hard links and folders have no data, whatever their size field says. */
const typesWithoutData = ['1', '5']

type Parts = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/**
 * Passes an archive on. The end marker comes only after the check, because tar exits as soon as it has read that.
 * Fault bytes/malformed.
 */
export async function* completeTar(parts: Parts, name = 'the archive'): AsyncGenerator<Uint8Array> {
  const refusal = (what: string): Fault =>
    new Fault('bytes/malformed', `${name} ${what}`, {
      meaning: 'Nothing was changed.',
      hint: 'Export or copy the archive again. If it is compressed, decompress it first.',
    })
  const entries = new TarEntries()
  let rest = Buffer.alloc(0)
  let offset = 0
  let hasEnded = false
  for await (const part of parts) {
    const bytes = Buffer.concat([rest, part])
    let passed = 0
    for (rest = bytes; rest.length >= blockBytes; rest = rest.subarray(blockBytes), offset += blockBytes) {
      const block = rest.subarray(0, blockBytes)
      if (offset > 0 && entries.expectsHeader && block.equals(zeros)) hasEnded = true
      else if (!hasEnded && entries.accept(block)) passed += blockBytes
      else throw refusal(offset === 0 ? notTar : `is damaged at byte ${offset}`)
    }
    if (passed > 0) yield bytes.subarray(0, passed)
  }
  if (offset === 0) throw refusal(rest.length === 0 ? 'is empty' : notTar)
  if (!hasEnded) throw refusal(`is truncated: it has no end marker after ${offset + rest.length} bytes`)
  yield Buffer.alloc(2 * blockBytes)
}

const notTar = 'is not an uncompressed tar archive with at least one file or folder'

class TarEntries {
  #dataBytes = 0
  /** Whether the map of a GNU sparse file continues in the next block. */
  #hasSparseMap = false
  /** Records of a pax header, which has the size of the next file if that is 8 GiB or more. */
  #pax = ''
  #type = ''

  get expectsHeader(): boolean {
    return this.#dataBytes <= 0 && !this.#hasSparseMap
  }

  /** Returns false for an invalid header. */
  accept(block: Buffer): boolean {
    if (this.expectsHeader) return this.#acceptHeader(block)
    if (this.#hasSparseMap) this.#hasSparseMap = block[504] !== 0
    else this.#dataBytes -= blockBytes
    if (this.#type === 'x') this.#pax += block.toString('latin1')
    return this.#pax.length <= paxBytesMax
  }

  #acceptHeader(header: Buffer): boolean {
    const size = Number(/^\d+ size=(\d+)$/m.exec(this.#pax)?.[1] ?? numberIn(header.subarray(124, 136)))
    this.#pax = ''
    this.#type = header.toString('latin1', 156, 157)
    this.#dataBytes = typesWithoutData.includes(this.#type) ? 0 : size
    this.#hasSparseMap = this.#type === 'S' && header[482] !== 0
    const summed = Buffer.from(header).fill(' ', 148, 156)
    return summed.reduce((sum, byte) => sum + byte) === numberIn(header.subarray(148, 156))
  }
}

/** Reads octal digits, or GNU's base 256. */
function numberIn(field: Buffer): number {
  if (field[0] === 0x80) return field.subarray(1).reduce((sum, byte) => sum * 256 + byte)
  return Number.parseInt(field.toString('latin1'), 8) || 0
}
