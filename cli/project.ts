// The project in the working folder: its file `inxt.json`, and its build command.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Fault } from '../base/fault.ts'
import { readOptionalText } from '../base/io/file.ts'
import { type ProjectFile, parseProject, projectFileName } from '../client/project/project-file.ts'
import { requireNotReserved } from '../client/publish/reserved-labels.ts'
import { normalizeLabel } from '../registry-contract/names/normalize-label.ts'

/** Returns an empty project if there is no file. Faults: config/invalid, config/unreadable. */
export async function readProject(): Promise<ProjectFile> {
  const text = await readOptionalText(projectFileName)
  return text === undefined ? {} : parseProject(text, projectFileName)
}

/** The label of a site that was typed, or that of the project. Faults: name/*, input/invalid. */
export async function siteLabel(typed: string | undefined): Promise<string> {
  const name = typed ?? (await readProject()).name
  if (name === undefined) {
    throw new Fault('input/invalid', 'the name of the site is missing', {
      hint: `Name it, or write it into ${projectFileName} with \`inxt init\`.`,
    })
  }
  const { label } = await normalizeLabel(name)
  requireNotReserved(label)
  return label
}

/** The output goes to standard error, because standard output may be JSON. Fault build/failed. */
export async function runBuild(command: string): Promise<void> {
  process.stderr.write(`\n  $ ${command}\n`)
  const child = spawn(command, { shell: true, stdio: ['ignore', process.stderr, process.stderr] })
  const [code, signal] = await once(child, 'exit')
  if (code !== 0)
    throw new Fault('build/failed', `\`${command}\` ended with ${signal ?? `exit code ${code}`}`)
}
