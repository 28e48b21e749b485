// Encrypts a folder before it is published, for visitors who have its key or passphrase.
//
// The published folder contains a page that asks for the key and the service worker that decrypts (io/reader-page.ts,
// io/reader-worker.ts), the index, and one file of encrypted bytes for each file of the site:
//
//   key of the site   32 random bytes, or made from a passphrase (site-key.ts)
//   inxt-index        12 bytes IV, then AES-256-GCM of the paths, keys, sizes and media types as JSON
//   inxt-files/…      chunks of 256 KiB in AES-256-GCM; IV: number of the chunk, then 1 for the last chunk
//
// The key of a file is an HMAC of its path and content, and its name is a hash of this key. So an unchanged file is the
// same in the next version and is not uploaded again, and no key encrypts two contents.

import { createCipheriv, createDecipheriv, createHash, createHmac, hkdfSync } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { type FolderScan, type ScannedFile, scanFolder } from '../../content/io/scan-folder.ts'
import { mediaTypeOf } from '../../edge/sites/media-types.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { iterations, type SiteKey } from './site-key.ts'

const chunkBytes = 262_144
const indexPurpose = 'inxt index 1'
/** Rules have no effect, because the edge would have to read them. */
const ruleFiles = ['_redirects', '_headers', '_proxy.json']

/** Supplies the bytes of files, and takes what is to be published. */
export interface EncryptionFiles {
  read(file: ScannedFile, chunkBytes: number): AsyncIterable<Uint8Array>
  write(path: string, chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void>
  /** The page and the worker, which are the same for all sites. */
  reader(): Promise<{ readonly page: string; readonly pageScript: string; readonly worker: string }>
}

export interface EncryptedSite {
  readonly scan: FolderScan
  readonly notes: readonly string[]
}

/** Faults: config/unreadable, content/unsupported. */
export async function encryptSite(
  folder: string,
  selection: SelectionOptions,
  { key, salt }: SiteKey,
  files: EncryptionFiles,
): Promise<EncryptedSite> {
  const scan = await scanFolder(folder, selection)
  const filesSecret = secretOf(key, 'inxt files 1')
  const entries: [path: string, entry: readonly [key: string, sizeBytes: number, mediaType: string]][] = []
  for (const [path, file] of scan.files) {
    if (ruleFiles.includes(path)) continue
    // Edges read it to know which of them may serve the site.
    if (path === policyFile) {
      await files.write(path, files.read(file, chunkBytes))
      continue
    }
    const content = createHash('sha256')
    for await (const chunk of files.read(file, chunkBytes)) content.update(chunk)
    const digest = content.digest()
    const fileKey = createHmac('sha256', filesSecret).update(digest).update(path).digest()
    const name = createHash('sha256').update(fileKey).digest('hex').slice(0, 32)
    await files.write(
      `inxt-files/${name.slice(0, 2)}/${name.slice(2)}`,
      encrypted(file, digest, fileKey, files),
    )
    entries.push([path, [fileKey.toString('base64'), file.sizeBytes, mediaTypeOf(path.split('/').at(-1)!)]])
  }
  const index = utf8(JSON.stringify({ files: Object.fromEntries(entries) }))
  // Made from the content, so that the same site has the same CID, and two indexes never share an IV.
  const iv = createHmac('sha256', secretOf(key, 'inxt index iv 1')).update(index).digest().subarray(0, 12)
  await files.write('inxt-index', [iv, seal(secretOf(key, indexPurpose), iv, index)])
  await writeReader(files, salt)
  const ignored = ruleFiles.filter(name => scan.files.has(name))
  if (scan.files.has('_functions.json')) ignored.push('_functions.json')
  return { scan, notes: ignored.map(name => `${name} has no effect in an encrypted site`) }
}

function secretOf(key: Uint8Array, purpose: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', key, new Uint8Array(0), purpose, 32))
}

/** The start of `inxt-index` is the IV and the encrypted form of this text. */
const indexStart = '{"files":{'
export const indexStartBytes = 12 + indexStart.length

/** Whether a version was encrypted with this key. `start` has the first `indexStartBytes` of its index. */
export function opensIndex({ key }: SiteKey, start: Uint8Array): boolean {
  if (start.length !== indexStartBytes) return false
  const decipher = createDecipheriv('aes-256-gcm', secretOf(key, indexPurpose), start.subarray(0, 12))
  return decipher.update(start.subarray(12)).toString('latin1') === indexStart
}

/** Fault config/unreadable unless the file still has this digest, because its key may encrypt no other content. */
async function* encrypted(
  file: ScannedFile,
  digest: Buffer,
  key: Uint8Array,
  { read }: Pick<EncryptionFiles, 'read'>,
): AsyncGenerator<Uint8Array> {
  const last = Math.max(0, Math.ceil(file.sizeBytes / chunkBytes) - 1)
  const content = createHash('sha256')
  let number = 0
  const next = (chunk: Uint8Array): Uint8Array => {
    const iv = Buffer.alloc(12)
    iv.writeUInt32BE(number)
    iv[11] = number === last ? 1 : 0
    number++
    content.update(chunk)
    return seal(key, iv, chunk)
  }
  for await (const chunk of read(file, chunkBytes)) yield next(chunk)
  if (number === 0) yield next(new Uint8Array(0))
  if (!content.digest().equals(digest)) throw changedFile(file)
}

export function changedFile({ source }: ScannedFile): Fault {
  return new Fault('config/unreadable', `${source} changed while it was read`, { hint: 'Try again.' })
}

function seal(key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): Uint8Array {
  const cipher = createCipheriv('aes-256-gcm', key, iv)
  return Buffer.concat([cipher.update(bytes), cipher.final(), cipher.getAuthTag()])
}

async function writeReader(files: EncryptionFiles, salt: Uint8Array | undefined): Promise<void> {
  const { page, pageScript, worker } = await files.reader()
  const settings = JSON.stringify({ iterations, ...(salt && { salt: Buffer.from(salt).toString('base64') }) })
  const html = page.replace('{{settings}}', () => settings).replace('{{script}}', () => pageScript)
  await files.write('index.html', [utf8(html)])
  await files.write('inxt-worker.js', [utf8(worker)])
  // Each address of the site leads to the page until its worker runs.
  await files.write('_redirects', [utf8('/* /index.html 200\n')])
  const cached = 'Cache-Control: public, max-age=31536000, immutable'
  await files.write('_headers', [utf8(`/inxt-files/*\n  ${cached}\n`)])
}
