// How the commands for publishers end, for scripts: docs/publishing.md has the table.

import { Fault, type FaultCode } from '../base/fault.ts'
import { printJson } from './terminal.ts'

const publishingCommands = new Set(
  'publish promote rollback history diff deploy-key init receipt unpublish stats'.split(' '),
)

/** The same command continues when it is run again. */
const repeatable: ReadonlySet<FaultCode> = new Set([
  'net/unreachable',
  'net/limited',
  'chain/unreachable',
  'publish/timeout',
  'publish/too-few-copies',
])

/** `words` are the arguments of the program. */
export function exitCodeOf(error: unknown, [command = '']: readonly string[]): number {
  if (!publishingCommands.has(command) || !(error instanceof Fault)) return 1
  if (error.code === 'publish/conflict') return 3
  return repeatable.has(error.code) ? 2 : 1
}

/** With `--json`, the commands for publishers print an error as JSON, too. */
export function printJsonError(error: unknown, words: readonly string[]): void {
  if (!publishingCommands.has(words[0] ?? '') || !words.includes('--json') || !(error instanceof Fault))
    return
  const [message, meaning, hint] = error.lines()
  printJson({ error: { code: error.code, message, meaning, hint } })
}
