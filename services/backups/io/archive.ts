// The archive of a backup: a tar file with gzip, which is written and read as a stream, and may be encrypted.
//
//   backup.json            format, and where the data folder was
//   edge.json              the settings
//   data/                  the data folder (data-files.ts)
//   files/<setting>        what a setting names outside the data folder
//   service/               the operator's changes to the unit of systemd
//   volumes/<tenure>/<n>   the output of `btrfs send`, in parts, because tar needs each size in advance
//   SHA256SUMS             the hash of every other file, for `sha256sum -c`
//
// An archive cannot be rewritten, so format 1 of release 0.3.0 is read too. It lacks the last three.

import { createHash } from 'node:crypto'
import { mkdir, open, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Readable, type Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import tar, { type Header } from 'tar-stream'
import * as v from 'valibot'
import { Fault, isFault } from '../../../base/fault.ts'
import { fileLimits, unreadable, unwritten } from '../../../base/io/file.ts'
import { type Infer, parseJson } from '../../../base/schema.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { copy } from '../../volume-copy.ts'
import { ageMagic, decrypted, encrypted } from '../encryption.ts'

export const manifestName = 'backup.json'
const sumsName = 'SHA256SUMS'
const gzipMagic = 0x1f8b

const fileName = v.pipe(v.string(), v.regex(/^\w[\w.-]*$/))
/** An archive of release 0.6.0 has no `names`. */
const savedVolumes = v.object({ tenure: fileName, copy, names: v.optional(v.array(fileName)) })

const manifestSchema = v.object({
  version: v.picklist([1, 2], 'must be 1 or 2: restore this backup with a newer inxt'),
  createdAt: v.string(),
  data: v.string(),
  /** Base of relative paths in the settings. */
  workingFolder: v.string(),
  volumes: v.optional(v.array(savedVolumes), []),
  /** Names what the backup does not contain. */
  without: v.optional(v.array(v.string()), []),
  /** Entries of `without` that the server should have had. */
  lost: v.optional(v.array(v.string()), []),
})
export type Manifest = Infer<typeof manifestSchema>

export interface ArchiveFile extends Pick<Header, 'name' | 'size' | 'mode' | 'mtime'> {
  readonly type?: 'directory'
  readonly parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
}

/** Recovery keys. Without them, an archive is not encrypted. */
export type ArchiveKeys = readonly string[] | undefined

export type AddFile = (file: ArchiveFile) => Promise<void>

export type WritePart = (part: Uint8Array) => Promise<void>

/** The name of standard input or output in place of an archive. */
export const standardStream = '-'

export function writerTo(stream: Writable): WritePart {
  // The callback gets the same error.
  stream.on('error', () => {})
  return part =>
    new Promise((resolve, reject) => stream.write(part, error => (error ? reject(error) : resolve())))
}

/** Whether an archive can be read only once. */
export async function isStream(file: string): Promise<boolean> {
  return file === standardStream || (await stat(file).catch(() => undefined))?.isFile() === false
}

export function fileOf(name: string, bytes: Uint8Array): ArchiveFile {
  return { name, size: bytes.length, mode: 0o600, mtime: new Date(), parts: [bytes] }
}

/** Passes the archive of the files that `fill` adds to `write`, part by part. */
export async function writeArchive(
  write: WritePart,
  fill: (add: AddFile) => Promise<void>,
  keys?: ArchiveKeys,
): Promise<void> {
  const pack = tar.pack()
  const sums: string[] = []
  // Most bytes are compressed already, and the edge needs the processor.
  const gzip = createGzip({ level: 1, chunkSize: 256 * 1024 })
  const written = pipeline(pack as unknown as Readable, gzip, async (parts: AsyncIterable<Uint8Array>) => {
    for await (const part of keys ? await encrypted(parts, keys) : parts) await write(part)
  })
  const add: AddFile = async ({ parts, ...header }) => {
    if (/[\r\n]/.test(header.name))
      throw new Fault('input/invalid', `the name ${printableText(header.name)} has a line break`)
    if (header.type === 'directory') return void pack.entry(header).on('error', () => {})
    const hash = createHash('sha256')
    const hashed = async function* () {
      for await (const part of parts) {
        hash.update(part)
        yield part
      }
    }
    await pipeline(hashed(), pack.entry(header) as unknown as Writable)
    sums.push(`${hash.digest('hex')}  ${header.name}\n`)
  }
  const filled = fill(add)
    .then(() => add(fileOf(sumsName, Buffer.from(sums.join('')))))
    .then(() => pack.finalize())
  try {
    await Promise.all([written, filled])
  } finally {
    pack.destroy()
    await Promise.allSettled([written, filled])
  }
}

type IsWanted = (name: string, bytes: number) => Promise<boolean>

/**
 * Reads and checks a whole archive. With `into`, it also writes the wanted files to that folder. Faults: state/broken,
 * config/unreadable, store/full, state/unwritten.
 */
export async function readArchive(
  archive: string | { readonly path: string; readonly keys: ArchiveKeys },
  into?: string,
  isWanted: IsWanted = async () => true,
): Promise<Manifest> {
  const { path, keys } = typeof archive === 'string' ? { path: archive, keys: undefined } : archive
  const isInput = path === standardStream || path === '/dev/stdin'
  const file = isInput ? 'standard input' : path
  if (isInput && process.stdin.isTTY)
    throw new Fault('input/invalid', 'standard input is a terminal', { hint })
  await using handle = isInput
    ? undefined
    : await open(file).catch(cause => {
        throw unreadable(`${file} is not a complete backup of an edge`, cause, hint)
      })
  try {
    const input = handle?.createReadStream({ autoClose: false, highWaterMark: 256 * 1024 }) ?? process.stdin
    return await readEntries(await sniff(input, keys), into, isWanted)
  } catch (cause) {
    if (isFault(cause) && cause.code !== 'state/broken') throw cause
    const { code, message } = cause as NodeJS.ErrnoException
    if (code === 'EISDIR')
      throw new Fault('input/invalid', `${file} is a folder`, {
        hint: 'Specify its newest archive without "copy" in the name.',
      })
    const why =
      code === 'STREAM_DESTROYED' ? 'it breaks off within a file' : printableText(message.slice(0, 300))
    throw new Fault('state/broken', `${file} is not a complete backup of an edge: ${why}`, {
      meaning: 'The file is damaged or truncated, or is another kind of file.',
      hint,
      cause,
    })
  }
}

const hint = 'Specify a file that `inxt edge backup` wrote, or copy it again. Nothing was changed.'

interface Sniffed {
  readonly isCompressed: boolean
  readonly input: Readable
}

/** Detects gzip by its magic bytes, because browsers and deduplicating stores decompress archives. */
async function sniff(source: Readable, keys?: ArchiveKeys): Promise<Sniffed> {
  const parts = source[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < ageMagic.length) {
    const { done, value } = await parts.next()
    if (done) break
    head = Buffer.concat([head, value])
  }
  const all = async function* () {
    yield head
    yield* parts
  }
  if (head.toString('latin1', 0, ageMagic.length) === ageMagic)
    return sniff(Readable.from(await decrypted(all(), keys)))
  return { isCompressed: head.length > 1 && head.readUInt16BE() === gzipMagic, input: Readable.from(all()) }
}

async function readEntries(
  { isCompressed, input }: Sniffed,
  into: string | undefined,
  isWanted: IsWanted,
): Promise<Manifest> {
  const entries = tar.extract()
  const filters = isCompressed ? [createGunzip({ chunkSize: 256 * 1024 })] : []
  const read = pipeline([input, ...filters, entries as unknown as Writable])
  read.catch(() => {})
  const hashes = new Map<string, string>()
  const texts = new Map<string, string>()
  for await (const entry of entries) {
    const { type, size } = entry.header
    const steps = entry.header.name.split('/').filter(step => step !== '.' && step !== '')
    const name = steps.join('/')
    if (steps.includes('..') || hashes.has(name) || (type !== 'file' && type !== 'directory'))
      throw new Error(`${name} is a link, is repeated or lies outside`)
    if (type === 'directory') {
      if (into !== undefined) await makeFolders(join(into, name))
      entry.resume()
      continue
    }
    const bytesMax =
      name === sumsName ? fileLimits.large : name === manifestName ? fileLimits.json : undefined
    if (size > (bytesMax ?? size)) throw new Error(`${name} is too large`)
    const hash = createHash('sha256')
    const kept: Uint8Array[] = []
    const isWritten = into !== undefined && (await isWanted(name, size))
    await using output = isWritten ? await create(join(into, name), entry.header) : undefined
    for await (const part of entry as AsyncIterable<Uint8Array>) {
      hash.update(part)
      if (bytesMax !== undefined) kept.push(part)
      await output?.write(part)
    }
    hashes.set(name, hash.digest('hex'))
    if (bytesMax !== undefined) texts.set(name, `${Buffer.concat(kept)}`)
  }
  await read
  for (const name of [manifestName, 'edge.json', 'data/identity.pem'])
    if (!hashes.has(name)) throw new Error(`it lacks ${name}`)
  const manifest = parseJson(manifestSchema, texts.get(manifestName)!, 'state/broken', manifestName)
  // Format 1 has only the checksum of gzip.
  if (manifest.version > 1 || !isCompressed || texts.has(sumsName))
    compareChecksums(texts.get(sumsName), hashes)
  return manifest
}

/** Throws an error that names the first difference. `sums` has the format of `sha256sum`. */
export function compareChecksums(sums: string | undefined, hashes: Map<string, string>): void {
  if (sums === undefined) throw new Error(`it lacks ${sumsName}`)
  for (const line of sums.split('\n').filter(Boolean)) {
    if (!/^[0-9a-f]{64} {2}[^\r]+$/.test(line)) throw new Error(`${sumsName} was changed`)
    const name = line.slice(66)
    if (!hashes.has(name)) throw new Error(`it lacks ${name}`)
    if (hashes.get(name) !== line.slice(0, 64)) throw new Error(`${name} was changed`)
    hashes.delete(name)
  }
  for (const name of hashes.keys()) if (name !== sumsName) throw new Error(`${name} was added`)
}

async function makeFolders(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 }).catch(cause => Promise.reject(unwritten(path, cause)))
}

async function create(path: string, { mode, mtime }: Header) {
  const fail = (cause: unknown): never => {
    throw unwritten(path, cause)
  }
  await makeFolders(dirname(path))
  const file = await open(path, 'wx', (mode & 0o755) | 0o600).catch(fail)
  return {
    write: (part: Uint8Array): Promise<void> => file.writeFile(part).catch(fail),
    [Symbol.asyncDispose]: (): Promise<void> => file.utimes(mtime, mtime).finally(() => file.close()),
  }
}
