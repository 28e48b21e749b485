// `inxt domain dns sign --alone` without a domain.

import { Fault } from '../../../base/fault.ts'
import { type FinishedMove, finishMoves } from '../../../client/domains/finish-moves.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { failedLine, type OutcomeLine, printOutcomes } from './print-outcomes.ts'
import { keyPassphrase, type SignOptions } from './sign.ts'

/** Exits with 1 if a domain fails. */
export async function signAllAlone(options: SignOptions): Promise<void> {
  const { roll, toTeam, fromTeam, edges, keys, algorithm, newKey, days, copies } = options
  if ([roll, toTeam, fromTeam, edges, keys, algorithm, newKey, days].some(Boolean))
    throw new Fault('input/invalid', 'the domain is missing', {
      hint: 'For all domains, `inxt domain dns sign --alone` takes no options for keys.',
    })
  const domains = await finishMoves({ ...(await requestFor(options)), copies, keyPassphrase })
  if (domains.some(({ error }) => error)) process.exitCode = 1
  if (options.json) return printJson({ domains })
  const terminal = createTerminal()
  if (domains.length === 0) return terminal.line('\n  No domain publishes the keys of another provider.\n')
  printOutcomes(terminal, domains.map(lineOf))
  terminal.line()
}

function lineOf({ domain, clearedParent, error }: FinishedMove): OutcomeLine {
  if (error !== undefined) return failedLine(domain, error)
  const details = clearedParent ? [`its records for the old provider were removed from ${clearedParent}`] : []
  return { subject: domain, isGood: true, text: 'publishes only its own keys', details }
}
