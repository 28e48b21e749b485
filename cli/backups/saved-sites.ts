// The live versions of sites in a backup. Each becomes a folder for `inxt publish`, with its code decrypted.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { identityIn } from '../../client/io/edge-identity.ts'
import { readSiteFile } from '../../client/io/read-blocks-from-edges.ts'
import { readAccess } from '../../client/publish/version-access.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import {
  openIndex,
  type PrivateEntry,
  privateFolder,
  privateIndexBytesMax,
  privateIndexFile,
  privatePathOf,
} from '../../content/private-files.ts'
import { openSealedBox } from '../../overlay/io/sealed-box.ts'
import { secretsPurpose } from '../../registry-contract/signed/site-secret.ts'
import { readSavedVersions } from '../../services/content/follow-versions.ts'
import { openSqliteStore } from '../../services/key-value/io/sqlite-store.ts'
import { spaceOf } from '../../services/key-value/value-spaces.ts'
import { decodeRoot } from '../../services/live-network.ts'
import {
  type Extracted,
  notInBackup,
  type SavedItem,
  savedFile,
  type UnpackedBackup,
} from './unpacked-backup.ts'
import { type ContentPart, isPlainPath, writeContent } from './write-content.ts'

/** Folders that link to each other repeatedly can expand to a practically unlimited number of paths. */
const entriesMax = 500_000

export async function savedSites(backup: UnpackedBackup): Promise<SavedItem[]> {
  const served = new Map(await readSavedVersions(backup.data))
  return [...backup.registry.names()].flatMap(({ label, contenthash }) => {
    // The chain has no CID for a site that follows IPNS or ENS.
    const root = contenthash === '0x' ? undefined : (decodeRoot(contenthash) ?? served.get(label)?.root)
    if (root === undefined) return []
    const cid = parseCid(root)
    return {
      name: label,
      extract: async path => extractSite(backup, label, cid, path, await privateEntries(backup, label, cid)),
    }
  })
}

export async function extractSite(
  backup: UnpackedBackup,
  site: string,
  root: CID,
  folder: string,
  entries: readonly PrivateEntry[],
): Promise<Extracted> {
  const stored = await listFiles(backup.get, root)
  const files = new Map(
    [...stored].filter(([path]) => entries.length === 0 || !path.startsWith(`${privateFolder}/`)),
  )
  for (const { path, key } of entries) {
    const part = stored.get(privatePathOf(Buffer.from(key, 'base64url')))
    files.set(path, part && { ...part, key })
  }
  await mkdir(folder)
  const lost: string[] = []
  for (const [path, part] of files)
    if (!(part && isPlainPath(path) && (await writeContent(backup.get, join(folder, path), [part]))))
      lost.push(path)
  const included = (await scanFolder(folder, { hidden: true })).skipped.flatMap(({ path }) => [
    '--include',
    path,
  ])
  const hidden = [...files.keys()].some(path => /(^|\/)\./.test(path)) ? ['--hidden'] : []
  return { lost, command: path => ['publish', path, site, ...hidden, ...included] }
}

/** A link to a file becomes a copy. Other links, and paths whose block is missing, have no part. */
async function listFiles(get: GetBlock, root: CID): Promise<Map<string, ContentPart | undefined>> {
  const files = new Map<string, ContentPart | undefined>()
  let count = 0
  const add = async (path: string, cid: CID): Promise<void> => {
    if (++count > entriesMax) throw new Fault('bytes/too-large', `the site has more than ${entriesMax} paths`)
    const node = decodeNode(cid, await get(cid))
    if (node.kind === 'file') return void files.set(path || 'index.html', { cid, size: node.sizeBytes })
    if (node.kind === 'symlink') {
      const target = await resolvePath(get, root, path)
      return void files.set(
        path,
        target.kind === 'file' ? { cid: target.cid, size: target.sizeBytes } : undefined,
      )
    }
    for await (const entry of listDirectory(get, cid, { entriesMax })) {
      const below = path === '' ? entry.name : `${path}/${entry.name}`
      await add(below, entry.cid).catch(error => {
        if (!isFault(error, 'content/missing')) throw error
        files.set(below, undefined)
      })
    }
  }
  await add('', root)
  return files
}

async function privateEntries(backup: UnpackedBackup, site: string, root: CID): Promise<PrivateEntry[]> {
  const { get, data, tenures, manifest } = backup
  const { keyId } = await readAccess(get, root)
  if (keyId === undefined) return []
  const values = await openSqliteStore({
    ...savedFile(data, 'values.sqlite'),
    siteBytesMax: 0,
    now: Date.now,
  })
  const box = values.get(spaceOf(tenures.keyOf(site), 'code-keys'), keyId)?.value
  await values.close()
  const index = await readSiteFile(get, root, privateIndexFile, privateIndexBytesMax)
  if (box === undefined || index === undefined)
    throw notInBackup(manifest, `the backup lacks the key of the code of ${site}`)
  const { code, guarded } = openIndex(index, openSealedBox(box, (await identityIn(data)).key, secretsPurpose))
  return [...code, ...guarded]
}
