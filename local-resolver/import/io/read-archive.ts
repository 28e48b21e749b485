// Reads a zip or tar archive into memory. Nothing is unpacked to a disk, so the paths in it cannot lead anywhere.

import { posix } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { crc32, gunzipSync } from 'node:zlib'
import tar from 'tar-stream'
import yauzl from 'yauzl'
import { sizeText } from '../../../base/bytes.ts'
import { completeTar } from '../../../base/complete-tar.ts'
import { Fault, isFault } from '../../../base/fault.ts'

/** An export has some hundred kilobytes. */
export const archiveBytesMax = 128 * 1024 * 1024
const entriesMax = 2000

interface Entry {
  readonly path: string
  readonly size: number
  readonly isFile: boolean
  read(): Promise<Buffer>
}

/** Returns the files by their paths, or undefined if `bytes` are no archive. Fault config/unreadable. */
export async function readArchive(bytes: Buffer, file: string): Promise<Map<string, Buffer> | undefined> {
  const refusal = (what: string, cause?: unknown): Fault =>
    new Fault('config/unreadable', `${file}: ${what}`, {
      cause,
      hint: 'Export it again in Pi-hole, under Settings > Teleporter.',
    })
  const tooLarge = `the archive has more than ${sizeText(archiveBytesMax)} or ${entriesMax} files`
  try {
    const entries = entriesOf(bytes)
    if (entries === undefined) return undefined
    const files = new Map<string, Buffer>()
    let bytesLeft = archiveBytesMax
    let entriesLeft = entriesMax
    for await (const { path, size, isFile, read } of entries) {
      if ((bytesLeft -= size) < 0 || --entriesLeft < 0) throw refusal(tooLarge)
      const content = await read()
      // macOS adds hidden files when it packs a folder.
      if (isFile && !posix.basename(path).startsWith('.')) files.set(posix.join('/', path).slice(1), content)
    }
    return files
  } catch (cause) {
    if (isFault(cause, 'config/unreadable')) throw cause
    const { code, message } = cause as NodeJS.ErrnoException
    throw refusal(code === 'ERR_BUFFER_TOO_LARGE' ? tooLarge : `the archive is damaged: ${message}`, cause)
  }
}

function entriesOf(bytes: Buffer): AsyncIterable<Entry> | undefined {
  if (bytes.toString('latin1', 0, 4) === 'PK\x03\x04') return zipEntries(bytes)
  // Safari removes the compression of a download.
  const isCompressed = bytes[0] === 0x1f && bytes[1] === 0x8b
  const plain = isCompressed ? gunzipSync(bytes, { maxOutputLength: archiveBytesMax }) : bytes
  return plain.toString('latin1', 257, 263).match(/^ustar[\0 ]/) ? tarEntries(plain) : undefined
}

async function* zipEntries(bytes: Buffer): AsyncIterable<Entry> {
  const zip = await yauzl.fromBufferPromise(bytes)
  for await (const entry of zip.eachEntry()) {
    const { fileName: path, uncompressedSize: size } = entry
    const read = async (): Promise<Buffer> => {
      // yauzl enforces the declared size, but not the checksum.
      const content = await buffer(await zip.openReadStreamPromise(entry))
      if (crc32(content) !== entry.crc32) throw new Error(`the checksum of ${path} is wrong`)
      return content
    }
    yield { path, size, isFile: !path.endsWith('/'), read }
  }
}

async function* tarEntries(bytes: Buffer): AsyncIterable<Entry> {
  const entries = tar.extract()
  entries.end(await buffer(completeTar([bytes], 'it')))
  for await (const stream of entries) {
    const { name: path, size = 0, type } = stream.header
    yield { path, size, isFile: type === 'file', read: () => buffer(stream as AsyncIterable<Uint8Array>) }
  }
}
