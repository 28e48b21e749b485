// `inxt init`: writes `inxt.json` for the project in the working folder.

import { readdir } from 'node:fs/promises'
import { basename } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { readTextFile, writeWhole } from '../../base/io/file.ts'
import { detectSite } from '../../client/project/generators.ts'
import { type ProjectFile, projectFileName } from '../../client/project/project-file.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson } from '../terminal.ts'

interface InitOptions {
  folder?: string
  build?: string
  network?: string
  force: boolean
  json: boolean
}

export async function init(typed: string | undefined, options: InitOptions): Promise<void> {
  const entries = await readdir('.', { withFileTypes: true })
  const names = new Set(entries.map(entry => (entry.isDirectory() ? `${entry.name}/` : entry.name)))
  if (names.has(projectFileName) && !options.force) {
    throw new Fault('input/invalid', `${projectFileName} exists already`, {
      hint: 'Edit the file, or replace it with --force.',
    })
  }
  const packageJson = await readPackage()
  const found = detectSite({ names, packageJson })
  const folder = options.folder ?? found?.folder
  if (folder === undefined) {
    throw new Fault('input/invalid', 'this folder contains neither a site nor a known generator', {
      hint: 'Name the folder with the finished pages: inxt init --folder PATH',
    })
  }
  const build = options.build ?? (options.folder === undefined ? found?.build : undefined)
  const name =
    typed === undefined ? nameFrom(packageJson?.name ?? basename(process.cwd())) : await siteLabel(typed)
  const project: ProjectFile = {
    name,
    folder,
    ...(build !== undefined && { build }),
    ...(folder === '.' && { ignore: [projectFileName] }),
    ...(options.network !== undefined && { network: options.network }),
  }
  await writeWhole(projectFileName, `${JSON.stringify(project, null, 2)}\n`)
  if (options.json) return printJson(project)
  const terminal = createTerminal()
  terminal.line(`\n  ${found?.generator ?? 'Finished pages'}: ${projectFileName} is written`)
  for (const [key, value] of Object.entries(project)) terminal.line(`  ${key.padEnd(8)} ${value}`)
  if (found?.note !== undefined && options.folder === undefined) terminal.line(`\n  ${found.note}`)
  terminal.line('\n  inxt dev        shows the site on this machine')
  terminal.line('  inxt publish    publishes it\n')
}

type Package = { readonly name?: string; readonly scripts?: Record<string, string> }

async function readPackage(): Promise<Package | undefined> {
  try {
    return JSON.parse(await readTextFile('package.json')) ?? undefined
  } catch {
    // Without a readable package, the files decide.
    return undefined
  }
}

/** A label that resembles the name of the project. */
function nameFrom(text: string): string {
  const label = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-+|-+$/g, '')
  return label === '' ? 'mysite' : label
}
