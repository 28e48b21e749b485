// Looks for the secret files of a Compose project in the layers of its images.
//
// Files are compared by content. That finds a renamed file, and one that a later layer deletes, whatever the recipe and
// the ignore files say.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join, relative, sep } from 'node:path'
import { type Duplex, pipeline, Readable } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import tar from 'tar-stream'
import { Fault } from '../../../base/fault.ts'
import type { Finding } from '../../../client/gate/gate.ts'
import { type Project, pathBeside } from './project.ts'

type Chunks = AsyncIterable<Uint8Array>
type Visit = (name: string, sizeBytes: number, content: Chunks) => Promise<void>

interface Secret {
  /** Relative to the Compose file. */
  readonly path: string
  readonly sizeBytes: number
  readonly digest: string
}

/** A shorter file, such as one with a digit, equals an unrelated one by chance. */
const distinctBytesMin = 6
/** A file that still equals its template has no secret. */
const template = /\b(example|sample|template|dist)\b/
const tarHeaderBytes = 512

/** `folder` has the packed images. Fault input/invalid if an image cannot be read. */
export async function findImageSecrets(
  project: Project,
  folder: string,
  services: readonly { readonly name: string; readonly image: string }[],
): Promise<Finding[]> {
  const secrets = project.compose.hasPrivateImages ? [] : await secretsOf(project)
  if (secrets.length === 0) return []
  const findings: Finding[] = []
  for (const { name, image } of services) {
    const paths = await secretsIn(join(folder, image.split(':')[1]!), secrets).catch(cause => {
      throw new Fault('input/invalid', `services.${name}: the image cannot be read: ${cause.message}`, {
        cause,
      })
    })
    if (paths.length === 0) continue
    findings.push({
      check: 'image-secrets',
      what: `The image of ${name} would contain secret files`,
      paths,
      advice:
        'Add them to .dockerignore and build the image again, or write x-inxt: { private-images: true }.',
    })
  }
  return findings
}

async function secretsOf({ file, compose }: Project): Promise<Secret[]> {
  const contexts = compose.services.flatMap(({ source }) => ('folder' in source ? source.folder : []))
  const named = [...(compose.secretFiles ?? []), ...['.', ...contexts].map(folder => `${folder}/.env`)]
  const secrets: Secret[] = []
  for (const source of new Set(named.map(path => pathBeside(file, path)))) {
    const found = await stat(source).catch(() => undefined)
    if (!found?.isFile() || found.size === 0) continue
    // The build cannot copy an unreadable file either.
    const digest = await digestOf(createReadStream(source)).catch(() => '')
    secrets.push({
      path: relative(dirname(file), source).replaceAll(sep, '/'),
      sizeBytes: found.size,
      digest,
    })
  }
  return secrets
}

async function secretsIn(image: string, secrets: readonly Secret[]): Promise<string[]> {
  const found = new Set<string>()
  const compare: Visit = async (name, sizeBytes, content) => {
    const mayBeRenamed = sizeBytes >= distinctBytesMin && !template.test(basename(name))
    const candidates = secrets.filter(
      one => one.sizeBytes === sizeBytes && (mayBeRenamed || basename(one.path) === basename(name)),
    )
    const digest = candidates.length > 0 && (await digestOf(content))
    for (const one of candidates) if (one.digest === digest) found.add(one.path)
  }
  if ((await stat(image)).isFile())
    await visitArchive(createReadStream(image), (_name, _size, blob) => visitArchive(blob, compare))
  else
    for (const blob of await readdir(image, { recursive: true, withFileTypes: true }))
      if (blob.isFile()) await visitArchive(createReadStream(join(blob.parentPath, blob.name)), compare)
  return [...found].sort()
}

/** Visits the files of a tar archive, which may be compressed. Skips any other content, such as a manifest. */
async function visitArchive(source: Chunks, visit: Visit): Promise<void> {
  const { head, stream } = await peek(await decompressed(source))
  if (head.toString('latin1', 257, 262) !== 'ustar') return await stream.forEach(() => {})
  const entries = tar.extract()
  stream.on('error', error => entries.destroy(error)).pipe(entries as unknown as Duplex)
  for await (const entry of entries) {
    // The loop throws the same error.
    entry.on('error', () => {})
    const { name, type, size = 0 } = entry.header
    if (type === 'file') await visit(name, size, entry as Chunks)
    entry.resume()
  }
}

/** The magic numbers are those of RFC 1952 and RFC 8878. */
async function decompressed(source: Chunks): Promise<Chunks> {
  const { head, stream } = await peek(source)
  const magic = head.toString('hex', 0, 4)
  const create = magic.startsWith('1f8b') ? createGunzip : magic === '28b52ffd' && createZstdDecompress
  // An error reaches whoever reads the result.
  return create ? pipeline(stream, create(), () => {}) : stream
}

/** Returns the first bytes, and a stream that still begins with them. */
async function peek(source: Chunks): Promise<{ head: Buffer; stream: Readable }> {
  const rest = source[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < tarHeaderBytes) {
    const { done, value } = await rest.next()
    if (done) break
    head = Buffer.concat([head, value])
  }
  async function* whole() {
    yield head
    if (head.length >= tarHeaderBytes) yield* { [Symbol.asyncIterator]: () => rest }
  }
  return { head, stream: Readable.from(whole(), { objectMode: false }) }
}

async function digestOf(content: Chunks): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of content) hash.update(chunk)
  return hash.digest('hex')
}
