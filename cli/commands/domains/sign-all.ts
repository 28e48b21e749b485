// `inxt domain dns sign|unsign` for one domain, or for all with --all.

import { Fault } from '../../../base/fault.ts'
import type { RecordChange } from '../../../client/domains/change-zone.ts'
import {
  type DomainOutcome,
  signAllDomains,
  unsignAllDomains,
} from '../../../client/domains/sign-all-domains.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { signAllAlone } from './finish-moves.ts'
import { failedLine, printOutcomes } from './print-outcomes.ts'
import { dnsSign, dnsUnsign, keyPassphrase, type SignOptions, signingRequest } from './sign.ts'

export async function sign(domain: string | undefined, options: SignOptions): Promise<void> {
  if (domain === undefined && options.alone) return signAllAlone(options)
  requireOneOrAll(domain, options)
  if (domain !== undefined) return dnsSign(domain, options)
  const domains = await signAllDomains({ ...signingRequest(options), ...(await requestFor(options)) })
  printAll(domains, options, ({ records, nextSteps }) => [
    records.isKeptByTeam ? 'the team keeps its keys' : 'this machine keeps its keys',
    ...nextSteps,
  ])
  if (!options.json && domains.some(({ result }) => result?.rollover.length))
    createTerminal().line('\n  When a wait is over, run `inxt domain dns sign --all --advance`.')
}

export async function unsign(domain: string | undefined, options: SignOptions): Promise<void> {
  requireOneOrAll(domain, options)
  if (domain !== undefined) return dnsUnsign(domain, options)
  const request = { ...(await requestFor(options)), copies: options.copies, keyPassphrase }
  printAll(await unsignAllDomains(request), options, () => ['is no longer signed'])
}

function requireOneOrAll(domain: string | undefined, { all = false }: SignOptions): void {
  if (all === (domain === undefined)) return
  throw new Fault('input/invalid', all ? '--all takes no domain' : 'the domain is missing', {
    hint: 'Name one domain, or use --all for all signed domains.',
  })
}

/** Exits with 1 if a domain has failed. */
function printAll<Result extends RecordChange>(
  domains: readonly DomainOutcome<Result>[],
  { json }: SignOptions,
  describe: (result: Result) => [string, ...string[]],
): void {
  if (domains.some(({ error }) => error)) process.exitCode = 1
  const terminal = createTerminal()
  const lines = domains.map(({ domain, result, error }) => {
    if (error) return failedLine(domain, { ...error, message: `${error.message}\n${error.meaning}` })
    const [text, ...steps] = describe(result!)
    return { subject: domain, isGood: true, text, details: [...steps, ...result!.warnings] }
  })
  if (json) printJson({ domains })
  else if (lines.length === 0) terminal.line('  No domain needed a change.')
  else printOutcomes(terminal, lines)
}
