// Finds the site of a repository: in the working folder, in a project above it, or in a subfolder.

import { readdir } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { listed } from '../../base/text/counted.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { findGenerator } from './generators/find-generator.ts'
import { type BuildTarget, hasHostFile, Project } from './project.ts'
import { parseProject, projectFileName } from './project-file.ts'
import { foldersUpFrom, foldersUpToRepository, repositoryOf } from './repository.ts'
import { pathWithin } from './site-draft.ts'

const depthMax = 3
const foldersMax = 2000
const usualName = /^(docs?|documentation|(docs?-|web|example)?site|www|web|homepage)$/i
const toolFolder = /^([._].*|node_modules|vendor|third.party|venv|dist|build|target|themes)$/i
const sampleFolder = /^(e2e|testdata|(test|spec|fixture|example|sample|template|benchmark)s?)$/i

/** Returns the project of `folder` itself if no site is found. Faults: input/invalid, and those of `Project.open`. */
export async function findProject(folder: string, target: BuildTarget = {}): Promise<Project> {
  const own = await Project.open(folder, target)
  const enclosing = own.hasHost ? undefined : await findEnclosing(own.root, target)
  if (enclosing !== undefined) return enclosing
  if (own.hasSite) return own
  const found = await sitesBelow(own.root)
  const usual = found.filter(path => usualName.test(basename(path)))
  const [path, ...others] = usual.length > 0 ? usual : found
  if (path === undefined) return own
  if (others.length === 0) return Project.open(join(own.root, path), target)
  throw new Fault('input/invalid', printableLines(`there are several sites: ${listed(found)}`), {
    meaning: 'It is not clear which one to publish.',
    hint: 'Run the command in the folder of one of them.',
  })
}

/** Returns the project at or below `folder` that writes `output`. Faults as those of `Project.open`. */
export async function projectOfOutput(folder: string, output: string, target: BuildTarget): Promise<Project> {
  const own = await Project.open(folder, target)
  if (own.hasSite) return own
  const between = foldersUpFrom(dirname(resolve(own.root, output))).filter(one => pathWithin(own.root, one))
  for (const one of between) if ((await findGenerator(one)) !== undefined) return Project.open(one, target)
  return own
}

/** Returns the folder of an `inxt.json` that already describes the project. Faults: config/*. */
export async function findDescription({ root, base, framework }: Project): Promise<string | undefined> {
  const sources = resolve(base, framework.generator?.sources ?? '')
  for (const folder of new Set([sources, ...foldersUpToRepository(base)])) {
    const path = join(folder, projectFileName)
    const text = await readOptionalText(path)
    if (text === undefined) continue
    const file = parseProject(text, path)
    if (pathWithin(root, resolve(folder, file.root ?? file.folder ?? '')) !== undefined) return folder
  }
  return undefined
}

/** The configuration of a generator or host may be above the folder with the pages. */
async function findEnclosing(folder: string, target: BuildTarget): Promise<Project | undefined> {
  for (const above of foldersUpToRepository(folder).slice(1)) {
    if (!hasHostFile(above) && (await findGenerator(above)) === undefined) continue
    const project = await Project.open(above, target)
    if (project.isBuiltFrom(folder)) return project
  }
  return undefined
}

/** Returns relative paths. Outside a repository, most subfolders are unrelated projects. */
async function sitesBelow(root: string): Promise<string[]> {
  const isRepository = repositoryOf(root) !== undefined
  const found: string[] = []
  const queue = (await subfolders(root)).filter(name => isRepository || usualName.test(name))
  for (const [index, path] of queue.entries()) {
    if (index === foldersMax) break
    if ((await findGenerator(join(root, path))) !== undefined) found.push(path)
    else if (isRepository && path.split('/').length < depthMax)
      for (const name of await subfolders(join(root, path))) queue.push(`${path}/${name}`)
  }
  return found
}

/** Leaves out links, submodules and other repositories. */
async function subfolders(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => [])
  return entries
    .filter(entry => entry.isDirectory() && !toolFolder.test(entry.name) && !sampleFolder.test(entry.name))
    .map(({ name }) => name)
    .filter(name => repositoryOf(join(folder, name)) !== join(folder, name))
    .sort()
}
