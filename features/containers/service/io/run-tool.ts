// Runs the programs of this machine that applications need, and reports their failures as Fault app/failed.

import { type ChildProcess, execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '').split(':').some(folder => existsSync(join(folder, program)))
}

/** Returns the output of a program. Fault app/failed. */
export function runTool(program: string, ...args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) =>
    execFile(program, args, (cause, stdout, stderr) => {
      if (cause === null) resolve(stdout)
      else reject(new Fault('app/failed', `${program}: ${lastWords(stderr) || 'it failed'}`, { cause }))
    }),
  )
}

/** Everybody can read why an application does not run, so the text has no paths. */
export function lastWords(text: string): string {
  return text
    .trim()
    .replaceAll(/\S*\/\S*/g, '…')
    .slice(-300)
}

/** Waits for a program. `explain` makes the message from the end of its error output. */
export async function endOf(child: ChildProcess, explain: (text: string) => string): Promise<void> {
  let text = ''
  child.stderr!.on('data', part => (text = `${text}${part}`.slice(-1000)))
  const [code] = await once(child, 'close')
  if (code !== 0) throw new Fault('app/failed', explain(text.trim()))
}
