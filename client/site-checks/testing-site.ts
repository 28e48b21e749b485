// Imports a folder as a publication does, and answers URLs from the result as an edge does.

import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { resolvePath } from '../../content/dag/resolve-path.ts'
import { addressOfUrl, locate, type SiteVersion } from '../../edge/sites/find-file.ts'
import { readRules } from '../../edge/sites/rule-files.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import { createSteps } from '../operations/progress.ts'
import { prepareFolder } from '../project/folder-request.ts'
import { Project } from '../project/project.ts'
import { importSite } from '../publish/hash-folder.ts'
import { localTree } from '../publish/read-local-folder.ts'

export type Files = Readonly<Record<string, string>>

export async function importFiles(files: Files, within = '.') {
  await using top = await mkdtempDisposable(join(tmpdir(), 'inxt-site-'))
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(top.path, path)), { recursive: true })
    await writeFile(join(top.path, path), text)
  }
  const folder = join(top.path, within)
  const prepared = await prepareFolder(await Project.around(folder), folder, {})
  const warnings: string[] = []
  const options = { ...prepared, isTemporary: true, onWarning: (text: string) => void warnings.push(text) }
  const imported = await importSite(prepared.folder, options, createSteps())
  const { get } = localTree(imported)
  const read = async (name: string) => (await readSiteFile(get, imported.root, name, 1e6)) ?? new Uint8Array()
  const { rules } = readRules({ _headers: await read('_headers'), _redirects: await read('_redirects') })
  const resolve: SiteVersion['resolve'] = async path => {
    if (imported.sizes.has(path)) return { kind: 'file', cid: path, sizeBytes: 0 }
    const { kind } = await resolvePath(get, imported.root, path)
    return kind === 'directory' ? { kind, cid: path } : { kind: 'missing' }
  }
  const answer = async (url: string): Promise<string> => {
    const found = await locate({ rules, resolve }, addressOfUrl(url))
    return found.kind === 'redirect' ? found.location : found.kind
  }
  /** Returns `file` or the target of the redirect for each URL. Both lists are separated by spaces. */
  const visit = async (urls: string) => (await Promise.all(urls.split(' ').map(answer))).join(' ')
  return { imported, rules, notes: prepared.notes, warnings, visit }
}
