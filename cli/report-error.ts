// Turns the error that ends a command into text, JSON and an exit code (docs/reference/errors.md).

import { Fault, type FaultCode, isFault, replacedExitCode } from '../base/fault.ts'
import { takeProxyFailure } from '../base/io/proxy-failure.ts'
import { UnsentTransactions } from '../registry-contract/io/wallet/unsent-transactions.ts'
import { printTransactions } from './print-transactions.ts'
import { faultLines, printFault, printJson } from './terminal.ts'

/** Every other error has the exit code 1: the same command would fail again. */
export const exitCodes: Readonly<Partial<Record<FaultCode, number>>> = {
  'net/unreachable': 2,
  'net/limited': 2,
  'edge/failed': 2,
  'chain/unreachable': 2,
  'publish/timeout': 2,
  'publish/too-few-copies': 2,
  'dns/too-few-copies': 2,
  'rule/unconfirmed': 2,
  'publish/conflict': 3,
  'dns/conflict': 3,
  'state/replaced': replacedExitCode,
}

/** Prints the error, and returns the exit code. `args` are the arguments of the program. */
export function reportError(thrown: unknown, args: readonly string[]): number {
  const error = withProxyFailure(thrown)
  if (error instanceof UnsentTransactions) {
    printTransactions(error)
    return 0
  }
  if (wantsJson(args)) {
    const [message, meaning, hint] = faultLines(error)
    printJson({ error: { code: isFault(error) ? error.code : 'bug', message, meaning, hint } })
  }
  printFault(error)
  return (isFault(error) ? exitCodes[error.code] : undefined) ?? 1
}

function withProxyFailure(error: unknown): unknown {
  const reason = takeProxyFailure()
  const isUnreachable = isFault(error, 'net/unreachable') || isFault(error, 'chain/unreachable')
  if (reason === undefined || !isUnreachable || error.message.includes(reason)) return error
  const [what, meaning, hint] = error.lines()
  return new Fault(error.code, `${what}\nWith HTTPS_PROXY, ${reason}`, { meaning, hint })
}

/** Scans the raw arguments, because a usage error leaves no parsed options. */
function wantsJson(args: readonly string[]): boolean {
  return args.find(arg => arg === '--json' || arg === '--') === '--json'
}
