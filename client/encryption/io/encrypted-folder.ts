// Publishes an encrypted copy of a folder, which lies in the user's cache folder until the publication has ended.

import { mkdir, mkdtempDisposable, open, readdir, readFile, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { cacheFolder } from '../../../base/io/environment-variables.ts'
import { fileLimits, isAlive, readTextFile, unreadable } from '../../../base/io/file.ts'
import type { ScannedFile } from '../../../content/io/scan-folder.ts'
import { noRules } from '../../../edge/sites/rule-files.ts'
import { inspectFolder } from '../../gate/inspect-folder.ts'
import { createSteps } from '../../operations/progress.ts'
import type { FolderRequest } from '../../publish/hash-and-upload.ts'
import { missingAssetsWarning } from '../../site-checks/missing-assets.ts'
import { changedFile, type EncryptionFiles, encryptSite } from '../encrypt-site.ts'
import { keyFromLink, keyFromPassphrase, type SiteKey } from '../site-key.ts'
import { newSiteKey, storedSiteKey } from './stored-site-key.ts'

/** Length of a few words. PBKDF2 alone cannot protect a shorter passphrase. */
const passphraseLengthMin = 12

/**
 * Calls `action` with a request for the encrypted folder. `notes` are for the publisher. Faults: config/unreadable,
 * content/unsupported, store/full.
 */
export async function withEncryptedFolder<Request extends FolderRequest, Result>(
  request: Request,
  key: SiteKey,
  action: (request: Request, notes: readonly string[]) => Promise<Result>,
): Promise<Result> {
  const top = join(cacheFolder(), 'encrypted')
  await mkdir(top, { recursive: true, mode: 0o700 })
  await removeAbandoned(top)
  await using temporary = await mkdtempDisposable(join(top, `${process.pid}-`))
  const folder = temporary.path
  const { scan, notes } = await createSteps(request.onProgress).step(`encrypted ${request.folder}`, () =>
    encryptSite(request.folder, request, key, filesIn(folder)),
  )
  if (scan.files.size === 0)
    throw new Fault('input/invalid', `${request.folder} contains no files to publish`)
  const warning = await missingAssetsWarning(scan, noRules)
  if (warning !== undefined) request.onWarning?.(warning)
  const selection = {
    hidden: false,
    include: [],
    ignore: [],
    omitted: [],
    generated: new Map(),
    secretFolders: [],
    flaws: await inspectFolder(request.folder, scan, request),
  }
  return await action({ ...request, ...selection, folder, isTemporary: true, siteKey: key }, notes)
}

/** Removes the folders of processes that were killed. */
async function removeAbandoned(top: string): Promise<void> {
  for (const name of await readdir(top)) {
    if (!isAlive(Number.parseInt(name, 10))) await rm(join(top, name), { recursive: true, force: true })
  }
}

function filesIn(folder: string): EncryptionFiles {
  const folders = new Set<string>()
  return {
    read: readChunks,
    async write(path, chunks) {
      const target = join(folder, path)
      if (!folders.has(dirname(target))) await mkdir(dirname(target), { recursive: true })
      folders.add(dirname(target))
      await using file = await open(target, 'w')
      for await (const chunk of chunks) await file.writeFile(chunk)
    },
    async reader() {
      const [page, pageScript, worker] = await Promise.all([
        readFile(join(import.meta.dirname, 'reader-page.html'), 'utf8'),
        readScript('reader-page'),
        readScript('reader-worker'),
      ])
      return { page, pageScript, worker }
    },
  }
}

/** Fault config/unreadable, also for a file that changes meanwhile. */
async function* readChunks(file: ScannedFile, chunkBytes: number): AsyncGenerator<Uint8Array> {
  await using handle = await open(file.source).catch(cause => {
    throw unreadable(file.source, cause)
  })
  for (let left = file.sizeBytes; left > 0; left -= chunkBytes) {
    const chunk = Buffer.allocUnsafe(Math.min(left, chunkBytes))
    for (let at = 0; at < chunk.length;) {
      const { bytesRead } = await handle.read(chunk, at)
      if (bytesRead === 0) throw changedFile(file)
      at += bytesRead
    }
    yield chunk
  }
}

/** An installed package contains the scripts without types. */
async function readScript(name: string): Promise<string> {
  try {
    // Test inputs: client/encryption/io
    return await readFile(join(import.meta.dirname, `${name}.js`), 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    const { transform } = await import('esbuild')
    const source = await readFile(join(import.meta.dirname, `${name}.ts`), 'utf8')
    return (await transform(source, { loader: 'ts', format: 'iife' })).code
  }
}

/** The file has a passphrase or a link. Faults: input/invalid for an unsuitable passphrase, config/unreadable. */
export async function readSiteKey(
  host: string,
  passphraseFile: string | undefined,
  isNew = false,
): Promise<SiteKey> {
  if (passphraseFile === undefined) return (isNew ? undefined : await storedSiteKey(host)) ?? newSiteKey(host)
  const text = (await readTextFile(passphraseFile, fileLimits.secret)).trim()
  // No visitor could type such a passphrase.
  if (/[\0\r\n\ufffd]/.test(text))
    throw new Fault('input/invalid', `${passphraseFile} must contain one line of text in UTF-8`)
  if (text.length < passphraseLengthMin) {
    throw new Fault('input/invalid', `the passphrase for visitors has ${text.length} characters`, {
      hint: `Choose at least ${passphraseLengthMin} characters; several words are best.`,
    })
  }
  return keyFromLink(text) ?? keyFromPassphrase(text, host)
}
