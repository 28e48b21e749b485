// Recognises the root of a project, which is easily published in place of its output.

import { posix } from 'node:path'
import { fileText } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { bytesOfFile, type FolderScan } from '../../content/io/scan-folder.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { builtFolders, finishedFolders } from '../project/find-output.ts'
import { projectFileName } from '../project/project-file.ts'
import { resolveIn } from '../site-checks/local-site.ts'
import { type Flaw, hasFile } from './flaw.ts'
import { hasStartPage } from './start-page.ts'

/** Fault config/unreadable. */
export async function findProjectRoot(scan: FolderScan): Promise<Flaw | undefined> {
  const files: VersionFiles = {
    resolve: path => resolveIn(scan, path),
    read: path => bytesOfFile(scan, path),
  }
  const flaw = {
    check: 'project-root',
    advice:
      'Publish the folder with the finished pages instead, or describe the project once with `inxt init`.',
    isIn: async (live: VersionFiles) => (await evidenceOf(live)) !== undefined,
  } as const
  const evidence = await evidenceOf(files)
  if (evidence !== undefined)
    return { ...flaw, what: `The folder seems to be the root of a project: ${evidence}` }
  if (await hasStartPage(files)) return undefined
  // A site may have only `/v1/` or `/en/`.
  const [only, other] = [...scan.root.entries.keys()].filter(name => scan.files.has(`${name}/index.html`))
  if (only === undefined || other !== undefined) return undefined
  return { ...flaw, what: `The folder has no start page, but ${only}/ has an index.html`, isWarning: true }
}

async function evidenceOf(files: VersionFiles): Promise<string | undefined> {
  const { folder } = await readJson(files, projectFileName)
  const named = typeof folder === 'string' ? posix.join(folder, '.').replace(/\/$/, '') : undefined
  // Some generators copy the project file into their output.
  if (named && !/^\.{0,2}(\/|$)/.test(named) && (await files.resolve(named)).kind === 'directory')
    return `its ${projectFileName} says that the site is in ${named}/`
  const hasBuild =
    named !== '.' && Object((await readJson(files, 'package.json')).scripts).build !== undefined
  if (await hasStartPage(files)) {
    // The index.html of a project for Vite or Parcel is a source.
    const output =
      hasBuild && (await hasFile(files, 'index.html')) && (await firstWithIndex(files, builtFolders))
    return output ? `its package.json has a build script, and ${output}/ has an index.html` : undefined
  }
  const output = await firstWithIndex(files, finishedFolders)
  if (output !== undefined) return `it has no start page, but ${output}/ has an index.html`
  return hasBuild ? 'it has no start page, and its package.json has a build script' : undefined
}

async function firstWithIndex(files: VersionFiles, folders: readonly string[]): Promise<string | undefined> {
  for (const folder of folders) if (await hasFile(files, `${folder}/index.html`)) return folder
  return undefined
}

/** A site may have any content under such a name. */
async function readJson(files: VersionFiles, path: string): Promise<Record<string, unknown>> {
  try {
    const bytes = await files.read(path)
    return Object(bytes && parseJsonText(fileText(bytes), keepLastKey))
  } catch (error) {
    if (isFault(error) || error instanceof SyntaxError) return {}
    throw error
  }
}
