// Runs a worked example of a guide in a shell, against a devnet that a test has started.

import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Network } from '../../client/network/network-profile.ts'
import { inxtPath, outputOf, projectRoot, ran, until } from '../harness/processes.ts'
import { assertOutput, stepsIn } from './examples.ts'

interface Setting {
  readonly network: Network
  readonly data: string
  /** Working directory of the commands. */
  readonly folder: string
  /** Texts of the guide, and what stands for them in this test. */
  readonly replaced?: Readonly<Record<string, string>>
}

/** Reads whose result may lag behind the step before them. */
const lagging = /^inxt (logs|service list) |Cache-Status: inxt; hit/

/** Returns the files that a guide shows, each as a block below a line with its path. */
export async function filesIn(page: string): Promise<Record<string, string>> {
  const text = await readFile(join(projectRoot, 'docs', page), 'utf8')
  const blocks = text.matchAll(/^`(\S+)`:\n\n```\w+\n(.*?)^```/gms)
  return Object.fromEntries([...blocks].map(([, path, content]) => [path, content]))
}

export async function writeFiles(folder: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text)
  }
}

/** Compares only standard output, because a slow machine may add warnings. */
export async function runExample(page: string, section: string, setting: Setting): Promise<void> {
  const { network, data, folder, replaced } = setting
  const pairs = Object.entries({ ':8080/': `:${network.localhostPort}/`, ...replaced })
  const adapt = (text: string): string => pairs.reduce((all, [from, to]) => all.replaceAll(from, to), text)
  const prelude = `export NO_COLOR=1 XDG_CONFIG_HOME="$PWD/config"
    inxt() { '${process.execPath}' '${inxtPath}' "$@" --data '${data}'; }
    curl() { command curl --noproxy '*' --connect-to ::127.0.0.1: "$@"; }`
  for (const step of await stepsIn(page, section)) {
    const command = adapt(step.command)
    const output = adapt(step.output ?? '…')
    const check = async (): Promise<true> => {
      const result = await ran('sh', ['-c', `${prelude}\n${command}`], { cwd: folder })
      assertOutput({ command, output }, outputOf(result, command))
      return true
    }
    await (lagging.test(`${command}\n${output}`) ? until(command, 60_000, check) : check())
  }
}
