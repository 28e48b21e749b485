// A devnet to measure: real processes in a temporary folder, which are stopped and removed afterwards.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { delay } from '../base/io/clock.ts'

export const inxtPath = join(import.meta.dirname, '..', 'cli', 'inxt.mjs')

export interface Devnet {
  readonly folder: string
  /** The launcher of the `inxt` that runs it. */
  readonly program: string
  readonly edges: readonly { readonly address: string; readonly httpPort: number; readonly pid: number }[]
}

/**
 * Calls `measure` when the devnet is up. `flags` give a network number and ports that no other devnet uses.
 */
export async function onDevnet(
  flags: readonly string[],
  measure: (devnet: Devnet) => Promise<void>,
  program = inxtPath,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-bench-'))
  const words = [program, 'devnet', '--data', folder, ...flags]
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(child, 'exit')
  try {
    await whenUp(child)
    const { edges } = JSON.parse(readFileSync(join(folder, 'network.json'), 'utf8')) as Devnet
    await measure({ folder, program, edges })
  } finally {
    child.kill('SIGINT')
    await ended
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Ends an edge that the devnet has started. */
export async function endEdge(pid: number): Promise<void> {
  process.kill(pid)
  while (existsSync(`/proc/${pid}`)) await delay(50)
}

/** Starts the edge of a data folder as an operator does. The last argument is the command for `inxt`. */
export async function startInternetEdge(
  data: string,
  settings: readonly string[],
  [program, ...flags]: readonly string[] = [process.execPath, inxtPath],
): Promise<ChildProcess> {
  const words = ['edge', '--preset=internet', `--data=${data}`, `--config=${join(data, 'edge.json')}`]
  const log = openSync(join(data, 'edge.log'), 'a')
  const edge = spawn(program!, [...flags, ...words, ...settings.map(one => `--set=${one}`)], {
    stdio: ['ignore', log, log, 'ipc'],
  })
  const [message] = await Promise.race([once(edge, 'message'), once(edge, 'exit')])
  if (message?.ready !== true) throw new Error(`The edge did not start: ${JSON.stringify(message)}`)
  return edge
}

function whenUp(child: ChildProcess): Promise<void> {
  let output = ''
  return new Promise((resolve, reject) => {
    child.stdout!.on('data', chunk => {
      output += chunk
      if (output.includes('Ctrl-C')) resolve()
    })
    child.once('exit', () => reject(new Error(`the devnet did not come up:\n${output}`)))
  })
}
