// What the runs with faults and rules share: a log, a folder for the logs of the edges, and the list of violations.

import { mkdtemp, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeFolder } from '../remove-folder.ts'

export interface RunOptions {
  readonly seed: number
  /** The time does not include the set-up. The last fault and the last check come after it. */
  readonly spanMs: number
  /** Only the faults with a matching name are drawn. */
  readonly only?: RegExp
  /** The run goes on after a violation, and fails at its end. */
  readonly keepsGoing?: boolean
  writeLog(line: string): void
}

export interface Run {
  readonly stack: AsyncDisposableStack
  /** Folder for the logs of the edges, which stays after a violation. */
  readonly logs: string
  log(line: string): void
  report(violation: Error): void
}

/** Returns the summary that `live` returns. Rejects with the violations, the seed, and the folder of the logs. */
export async function checkedRun(options: RunOptions, live: (run: Run) => Promise<string>): Promise<string> {
  const logs = await mkdtemp(join(tmpdir(), 'inxt-fault-logs-'))
  const log = (line: string): void => options.writeLog(`${new Date().toISOString().slice(11, 21)} ${line}`)
  const violations: Error[] = []
  const stopped = Promise.withResolvers<void>()
  const report = (violation: Error): void => {
    violations.push(violation)
    if (options.keepsGoing) log(`VIOLATION of ${violation.message}`)
    else stopped.resolve()
  }
  await using stack = new AsyncDisposableStack()
  const summary = await Promise.race([stopped.promise, live({ stack, logs, log, report }).catch(report)])
  if (violations.length > 0) {
    const where = (await readdir(logs)).length > 0 ? ` The logs of the edges are in ${logs}.` : ''
    throw new Error(
      [...violations.map(({ message }) => message), `Seed: ${options.seed}.${where}`].join('\n'),
      { cause: violations[0] },
    )
  }
  await removeFolder(logs)
  return `No violation. ${summary}`
}
